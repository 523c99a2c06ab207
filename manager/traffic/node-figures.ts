import { asId, type ServiceId } from '../../common/pure/ids.ts';
import {
  newVersionTraffic,
  type TrafficReport,
  type VersionTraffic,
} from '../../proto/gen/traffic.ts';
import { asFirst } from './clamp.ts';
import { Series } from './series.ts';
import { maxServiceRoutes } from '../../common/pure/routes/service-routes.ts';

/** An announced report that has not come after this time is overdue. */
const lateMs = 3_000;
/** Spec versions of one route that are kept for a node. A further one evicts the one that has been idle longest. */
const versionsMax = 32;

interface Entry {
  readonly route: string;
  readonly version: number;
  readonly series: Series;
}

/** The traffic that one node has reported. */
export class NodeFigures {
  readonly services: Map<ServiceId, Map<string, Entry>> = new Map();
  /** The last report through each manager, newest last. While a node switches managers, two may relay its reports. */
  readonly #sources = new Map<object, TrafficReport>();
  #last: TrafficReport | undefined;
  #lastMs = 0;
  #sinceMs = 0;

  /** Since when the node has reported without a gap, or why it does not report. */
  coverage(nowMs: number): number | 'silent' | 'late' {
    if (this.#last === undefined) return 'silent';
    return this.#last.more && nowMs - this.#lastMs > lateMs ? 'late' : this.#sinceMs;
  }

  /** The end of the node's windows. While the next report is on its way, the time since the last one is unknown rather than idle. */
  endMs(nowMs: number): number {
    return this.#last?.more === true && nowMs - this.#lastMs <= lateMs ? this.#lastMs : nowMs;
  }

  /** Returns the services whose figures have changed, or `all` when the node's reports begin or resume. */
  record(source: object, report: TrafficReport, nowMs: number): ServiceId[] | 'all' {
    const continues =
      !report.first &&
      typeof this.coverage(nowMs) === 'number' &&
      this.#sources.get(source) === this.#last;
    this.#sources.delete(source);
    this.#sources.set(source, report);
    const changed = this.#apply(
      report,
      continues && this.#last?.more ? this.#lastMs : nowMs,
      nowMs,
    );
    if (continues) return changed;
    this.#sinceMs = nowMs;
    return 'all';
  }

  /** Notes that no more reports come through `source`. Returns true if the newest one did. */
  lose(source: object, nowMs: number): boolean {
    const lost = this.#sources.get(source);
    this.#sources.delete(source);
    if (lost === undefined || lost !== this.#last) return false;
    const other = [...this.#sources].at(-1);
    if (other === undefined) this.#apply(undefined, nowMs, nowMs);
    else this.record(other[0], asFirst(other[1]), nowMs);
    return true;
  }

  #apply(report: TrafficReport | undefined, fromMs: number, nowMs: number): ServiceId[] {
    const listed = new Set<Series>();
    const changed = new Set<ServiceId>();
    for (const one of report?.versions ?? []) {
      const serviceId = asId<'service'>(one.serviceId);
      const series = this.#seriesOf(serviceId, one);
      series.add(one, fromMs, nowMs);
      listed.add(series);
      changed.add(serviceId);
    }
    for (const one of this.#last?.versions ?? []) {
      const serviceId = asId<'service'>(one.serviceId);
      const series = this.services.get(serviceId)?.get(`${one.specVersion} ${one.route}`)?.series;
      if (series?.isOpen === true && !listed.has(series))
        series.add(newVersionTraffic(), nowMs, nowMs);
      changed.add(serviceId);
    }
    [this.#last, this.#lastMs] = [report, nowMs];
    return [...changed];
  }

  #seriesOf(serviceId: ServiceId, { route, specVersion: version }: VersionTraffic): Series {
    const versions = this.services.get(serviceId) ?? new Map<string, Entry>();
    const key = `${version} ${route}`;
    const series = versions.get(key)?.series ?? new Series();
    // The map keeps the order of last use.
    if (!versions.delete(key)) {
      const isFull = versions.size >= versionsMax * maxServiceRoutes;
      const rivals = [...versions].filter(([, one]) => isFull || one.route === route);
      if (rivals[0] && rivals.length >= versionsMax) versions.delete(rivals[0][0]);
    }
    this.services.set(serviceId, versions.set(key, { route, version, series }));
    return series;
  }
}
