import { spawn, type ChildProcess } from 'node:child_process';
import { once } from 'node:events';
import { dirname, join } from 'node:path';

/** A real Prometheus. It keeps its data next to its configuration file. */
export class PrometheusServer implements AsyncDisposable {
  readonly #address: string;
  readonly #process: ChildProcess;
  #log = '';

  constructor(configFile: string, address: string) {
    this.#address = address;
    this.#process = spawn('prometheus', [
      `--config.file=${configFile}`,
      `--storage.tsdb.path=${join(dirname(configFile), `data-${address}`)}`,
      `--web.listen-address=${address}`,
    ]);
    this.#process.stderr?.on('data', (text) => (this.#log += text));
  }

  /** The `data` of a call of the HTTP API. @throws with the server's log when the call fails */
  async get(path: string, parameters = {}) {
    try {
      const query = new URLSearchParams(parameters).toString();
      const answer = await (await fetch(`http://${this.#address}/api/v1/${path}?${query}`)).json();
      if (answer.status !== 'success') throw new Error(answer.error);
      return answer.data;
    } catch (cause) {
      throw new Error(`${path} failed; Prometheus logged:\n${this.#log.slice(-2000)}`, { cause });
    }
  }

  /** The series of an instant query, each as its labels and `value`. */
  async query(query: string) {
    const { result } = await this.get('query', { query });
    return result.map(({ metric, value }) => ({ ...metric, value: Number(value[1]) }));
  }

  async [Symbol.asyncDispose](): Promise<void> {
    if (this.#process.kill('SIGKILL')) await once(this.#process, 'exit');
  }
}
