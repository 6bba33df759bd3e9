import { test } from 'vitest';
import { GIB } from '../../../support/commands/fake-cluster-reader.ts';
import {
  api,
  apiFails,
  byTask,
  expectProbeAnswer,
  is,
  KILLED,
  named,
  OK,
  type Row,
  RUNS,
  task,
} from './probe-answers.ts';

const volid = 'local:vztmpl/a.tar.zst';
const template = { kind: 'template-there', node: 'ovh1', volid } as const;
const lists = (...volids: string[]) =>
  api(
    '/nodes/ovh1/storage/local/content',
    ['local:vztmpl/b', ...volids].map((one) => ({ volid: one })),
  );
const download = (exit: string | undefined) => task('download', exit);

// biome-ignore format: this is a table
test.each<Row>([
  ['is done after our download', template, byTask('done'), download(OK), named, lists(volid)],
  ['asks the storage for its templates', template, is('already'), api('/nodes/ovh1/storage/local/content', (query: { content?: string }) => (query.content === 'vztmpl' ? [{ volid }] : []))],
  ['is already so without one', template, is('already'), lists(volid)],
  ['is absent without the file', template, byTask('absent'), download(OK), named, lists()],
  ['waits for its task', template, byTask('running'), download(RUNS), named],
])('the probe template-there %s', (_name, ...row) => expectProbeAnswer(...row));

const verified = { kind: 'image-verified', node: 'ovh1', volid } as const;

// biome-ignore format: this is a table
test.each<Row>([
  ['does not take a file of that name as proof', verified, is('absent'), lists(volid)],
  ['waits for its task', verified, byTask('running'), download(RUNS), named],
  ['is done by it', verified, byTask('done'), download(OK), named],
  ['is partial where another file was there', verified, byTask('partial', 'pvesm free'), download('checksum mismatch: got a, aborting'), named],
  ['is absent where the download had another checksum', verified, byTask('absent'), download('checksum mismatch: got a'), named],
  ['is partial after a kill', verified, byTask('partial', 'tmp_dwnl'), download(KILLED), named],
])('the probe image-verified %s', (_name, ...row) => expectProbeAnswer(...row));

const fits = { kind: 'image-fits', node: 'ovh1', storage: 'local', volid, gib: 4 } as const;
const VOLUME = `/nodes/ovh1/storage/local/content/${volid}`;

test.each<Row>([
  ['is done at just that size', fits, is('done', 'fits'), api(VOLUME, { size: 4 * GIB })],
  ['is absent a byte above', fits, is('absent', 'disk:5'), api(VOLUME, { size: 4 * GIB + 1 })],
  ['leaves an unknown size to Proxmox', fits, is('done', 'unknown'), apiFails(VOLUME)],
])('the probe image-fits %s', (_name, ...row) => expectProbeAnswer(...row));
