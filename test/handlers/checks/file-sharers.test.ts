import { test } from 'vitest';
import { fileSharersCheck } from '../../../handlers/checks/file-sharers.ts';
import { guest, hidden } from '../../support/commands/scenario.ts';
import { at, files, restoredBefore, sharedAs } from './file-scenarios.ts';
import { action, expectFindings, NOTHING, type Row, refused, risk } from './findings.ts';
import { restoreFile, undoFile } from './sample-changes.ts';

const PERMIT = action('file.restore', 'routine', 117, { needsPermit: true });
const ALSO = risk('shared-data', 117, 'CT 117 wiki', 'as /mnt/a');
const NO_DETAILS = /^This also changes a guest that you may not see: it has the same data\.$/;

// biome-ignore format: this is a table
test.each<Row>([
  ['says nothing where no other guest has the data', restoreFile(), NOTHING, files({ sharers: [{ path: '/mnt/a' }] })],
  ['asks for a permit on a guest that has it too', restoreFile(), [ALSO, PERMIT], guest(117, { tags: [] })],
  ['says that it is production', restoreFile(), [ALSO, risk('prod-tag', 117, 'tagged'), PERMIT]],
  ['does not speak of production for a copy beside the file', at('/srv/a', false), [ALSO, PERMIT]],
  ['does not where no file was there', restoreFile(), [ALSO, PERMIT], sharedAs('/mnt/a', { live: 'missing' })],
  ['tells policies all of a hidden guest, and people nothing', restoreFile(), [risk('shared-data', 117, NO_DETAILS), risk('prod-tag', 117, NO_DETAILS), PERMIT], hidden(117)],
  ['counts a template', restoreFile(), [ALSO, PERMIT], guest(117, { tags: [], template: true })],
  ['refuses where the token does not see that guest', restoreFile(), refused('no-privilege', 'VM.Audit'), files({ sharers: [{ vmid: 999, path: '/mnt/a' }] })],
  ['asks for the permit to undo', undoFile(), [ALSO, action('file.undo', 'routine', 117, { needsPermit: true })], restoredBefore(false)],
])('the check file-sharers %s', (_name, changes, finds, ...given) =>
  expectFindings(fileSharersCheck, changes, finds, sharedAs('/mnt/a'), ...given),
);
