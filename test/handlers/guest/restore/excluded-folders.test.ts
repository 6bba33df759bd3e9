import { test } from 'vitest';
import { assertNoExcludedData } from '../../../../handlers/guest/restore/excluded-folders.ts';
import { fail } from '../../../../src/core/failure.ts';
import { contextOf, expectOutcome, type Row } from '../../../support/commands/command-cases.ts';
import { backupJob } from '../../../support/commands/fake-cluster-reader.ts';
import { failure, guest, ssh, world } from '../../../support/commands/scenario.ts';

const excludes = (...paths: string[]) => world({ excludedPaths: { ovh1: paths } });
const FILES: Record<string, object> = {
  '/srv/empty': { type: 'directory', entries: 0 },
  '/srv/data': { type: 'directory', entries: 3 },
  '/srv/uncounted': { type: 'directory' },
  '/swapfile': { type: 'file' },
};
const withFiles = ssh({
  stat: async (_node, _vmid, path) =>
    (FILES[(path as { path: string }).path] as never) ??
    fail('not-found', { what: '', why: 'no such path', next: '', reason: 'no-such-path' }),
});
const GOES_ON = 'goes on';
const refused = (why: RegExp, more = {}) => ({ refused: 'conflict', why, ...more });

// biome-ignore format: this is a table
test.each<Row>([
  ['a node that excludes nothing', GOES_ON],
  ['folders that are absent or empty', GOES_ON, excludes('/var/lib/docker', '/srv/empty/'), withFiles],
  ['a pattern below an empty folder', GOES_ON, excludes('/srv/empty/?*'), withFiles],
  ['a job that excludes a folder', GOES_ON, world({ backupJobs: [backupJob('nightly', [110], { settings: { 'exclude-path': '/srv/data' } })] }), withFiles],
  ['a VM', GOES_ON, excludes('/srv/data'), guest(110, { type: 'qemu' })],
  ['a folder with files', refused(/holds \/srv\/data \(not empty\), and/, { next: /exclude-path: \/srv\/empty \/srv\/data from \/etc\/vzdump.conf on ovh1/ }), excludes('/srv/empty', '/srv/data'), withFiles],
  ['a file', refused(/swapfile/), excludes('/swapfile'), withFiles],
  ['a folder that was not counted', refused(/uncounted/), excludes('/srv/uncounted'), withFiles],
  ['a pattern below a folder with files', refused(/\/srv\/data is not empty/), excludes('/srv/data/*.log'), withFiles],
  ['a name that matches at any depth', refused(/any folder/), excludes('node_modules'), withFiles],
  ['a pattern at the top', refused(/any folder/), excludes('/*.img'), withFiles],
  ['a folder without the node account', refused(/no node account/), excludes('/srv/empty')],
  ['a folder that the node cannot look at', refused(/not checked: timeout/), excludes('/srv/empty'), ssh({ stat: async () => failure() })],
  ['a node whose settings cannot be read', refused(/could not be read/), world({ broken: { excludedPaths: 'timeout' } })],
])('an overwrite beside %s', (_, expected, ...given) =>
  expectOutcome(async (scenario) => {
    const context = contextOf(scenario);
    await assertNoExcludedData(await context.reader.guestDetail(await context.reader.findGuest('110')), context, );
    return GOES_ON;
  }, expected, ...given));
