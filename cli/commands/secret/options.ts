import type { DataCreateFlags } from './data-objects.ts';
import type { InspectFlags } from '../inspect.ts';
import type { ListFlags } from '../service/ls.ts';
import { type DataKind, dataKinds } from './render/data-kinds.ts';
import { addRemoveVerb, type CliCommand, type RunBody } from '../../verbs.ts';

/** Adds the verbs about secrets and configs. */
export function addDataVerbs(program: CliCommand, run: RunBody): void {
  for (const kind of Object.values(dataKinds)) {
    program.group(kind.noun, `manage ${kind.noun}s`, (group) => {
      addCreate(group, kind, run);
      addList(group, kind, run);
      addInspect(group, kind, run);
      addRemoveVerb(group, kind.path, run);
    });
  }
}

function addCreate(group: CliCommand, kind: DataKind, run: RunBody): void {
  group
    .command('create')
    .description(`create a ${kind.noun} from the unchanged bytes of a file`)
    .argument('<name>', `name of the ${kind.noun}`)
    .argument('<file>', 'path of the file, or - for standard input')
    .repeatableOption('-l, --label <key=value>', `label of the ${kind.noun} (repeatable)`)
    .option('--template-driver <name>', 'expand the data for each task; the only driver is golang')
    // Commander would print the extra words, which may be a secret typed by mistake.
    .allowExcessArguments()
    .action(async (name: string, file: string, flags: DataCreateFlags, command: CliCommand) => {
      if (command.args.length > 2)
        command.error('error: too many arguments; give a name and a file');
      const { runDataCreate } = await import('./data-objects.ts');
      await run((context, signal) => runDataCreate(context, { kind, name, file, flags }, signal));
    });
}

function addList(group: CliCommand, kind: DataKind, run: RunBody): void {
  group
    .listCommand(`list ${kind.noun}s`)
    .repeatableOption('-f, --filter <key=value>', 'filter by id, name or label (repeatable)')
    .option('-q, --quiet', 'print ids only')
    .listOptions()
    .action(async (flags: ListFlags) => {
      const { runDataLs } = await import('./data-objects.ts');
      await run((context, signal) => runDataLs(context, { kind, flags }, signal));
    });
}

function addInspect(group: CliCommand, kind: DataKind, run: RunBody): void {
  const data = kind.noun === 'secret' ? 'without' : 'with';
  group
    .command('inspect')
    .description(`show ${kind.noun}s ${data} their data, as JSON unless --pretty`)
    .argument(`<${kind.noun}...>`, 'names or ids')
    .option('--pretty', 'print human-readable text')
    .inspectOptions('print JSON, which is the default')
    .action(async (refs: string[], flags: InspectFlags) => {
      const { runDataInspect } = await import('./data-objects.ts');
      await run((context, signal) => runDataInspect(context, { kind, refs, flags }, signal));
    });
}
