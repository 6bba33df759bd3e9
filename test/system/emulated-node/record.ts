import { mkdirSync, readFileSync, writeFileSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { type Answer, type Ran, RECORDINGS, type Recording } from '../../adapters/ssh/agent/recordings.ts';
import { machine } from './machine.ts';

const recorder = readFileSync(new URL('record.pl', import.meta.url), 'utf8');

/** Asks the installed program as root, and writes the call down as test/fixtures/recordings/node/calls/NAME.json. */
export async function record(name: string, verb: string, args: object, mode = 'run'): Promise<Answer> {
  const request = { verb, mode, args };
  const configs = 'vmid' in args && /^(guest|vm)\./.test(verb) ? `/etc/pve/nodes/*/*/${Number(args.vmid)}.conf` : '';
  const printed = await machine.sh(`perl -T /dev/fd/3 ${configs} 3<<'END_OF_RECORDER' <<'END_OF_REQUEST'
${recorder}END_OF_RECORDER
${JSON.stringify({ v: 1, id: 'run-1', ...request })}
END_OF_REQUEST`);
  const [answer, ...notes] = printed
    .trim()
    .split('\n')
    .map((line) => JSON.parse(line));
  const path = join(RECORDINGS, `${name}.json`);
  mkdirSync(dirname(path), { recursive: true });
  writeFileSync(path, `${JSON.stringify({ request, answer, ...gathered(notes) }, undefined, 1)}\n`);
  return answer;
}

/** The lines of record.pl. */
type Note =
  | Pick<Recording, 'node' | 'now' | 'missing'>
  | (Ran & { readonly call: string })
  | { readonly file: string; readonly text: string }
  | { readonly folder: string; readonly names: string[] }
  | { readonly zfs: string };

function gathered(notes: readonly Note[]) {
  const programs = new Map<string, object>();
  const files: Record<string, string> = {};
  const folders: Record<string, string[]> = {};
  let zfs: string[] | undefined;
  for (const note of notes) {
    if ('call' in note) programs.set(note.call, briefly(note));
    if ('file' in note) files[note.file] ??= note.text;
    if ('folder' in note) folders[note.folder] ??= note.names;
    if ('zfs' in note) zfs ??= note.zfs.trimEnd().split('\n');
  }
  return { ...notes.find((note) => 'now' in note), programs: [...programs.values()], files, folders, zfs };
}

function briefly({ name, args, code, out, err, late, cut }: Ran): object {
  const said = Object.entries({ out, err, late, cut }).filter(([, value]) => value);
  return { name, args, code, ...Object.fromEntries(said) };
}
