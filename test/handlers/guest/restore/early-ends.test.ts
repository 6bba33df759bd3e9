import { expect, test } from 'vitest';
import type { ChangeCommand } from '../../../../src/core/commands/command.ts';
import type { GuestAtEnd, RunRecord, StepRecord } from '../../../../src/core/plans/request.ts';
import { cardTextAsString } from '../../../../src/core/text/card-text.ts';
import { commandNamed } from '../../../support/commands/call-command.ts';
import { backedUp, replacing } from './in-place-plans.ts';

type Rows = Record<string, Partial<StepRecord>>;

const SAFETY = 'backups:backup/safety.tar.zst';
const SAVED: Rows = { shutdown: {}, backup: { result: SAFETY } };
const FAILED = { state: 'failed' } as const;
const IGNORED: Rows = { shutdown: { ...FAILED, result: { runsOn: true } } };
const BROKEN: Rows = { ...SAVED, replace: FAILED };
const RESTORED: Rows = { ...SAVED, replace: {} };
const WAY_BACK = ['Restore the safety backup'];

async function cardOf(state: RunRecord['state'], rows: Rows, guestAtEnd: GuestAtEnd | undefined) {
  const world = backedUp();
  world.guests[1] = { ...world.guests[1]!, status: 'running' };
  const plan = await replacing(world);
  const steps = Object.entries(rows).map(
    ([name, row]): StepRecord => ({ name, says: name, state: 'done', note: '', sent: 1, ...row }),
  );
  const run = { id: 'r-1', state, steps, left: [], guestAtEnd };
  const command = commandNamed('ct restore') as ChangeCommand;
  const own = state === 'failed' ? command.failedResult?.(plan, run) : undefined;
  const card = own ?? command.progress?.(plan, run);
  const text = [own?.title ?? '', ...(card?.lines ?? []).map(cardTextAsString)].join('\n');
  return { text, buttons: card?.offers?.map(({ label }) => label) ?? [] };
}

// biome-ignore format: this is a table
test.each<[string, Rows, GuestAtEnd | undefined, RegExp, string[]]>([
  ['ignores the shutdown', IGNORED, 'running', /Nothing was deleted. The guest still runs.*start:yes/s, ['Force stop']],
  ['switches off just too late', IGNORED, 'stopped', /Nothing was deleted. The guest is off/, ['Start 110']],
  ['was never asked to shut down', { shutdown: { ...FAILED, sent: 0 } }, 'running', /The guest runs/, []],
  ['has no safety backup', { shutdown: {}, backup: FAILED }, 'stopped', /Nothing was deleted. The guest is off/, ['Start 110']],
  ['is locked by a killed backup', { shutdown: {}, backup: FAILED }, 'locked', /is off, and locked/, ['Start 110']],
  ['was started by somebody', SAVED, 'running', /Nothing was deleted. The guest runs/, []],
  ['cannot be seen before its restore', SAVED, undefined, /Nothing was deleted.*if it is off/s, ['Start 110']],
  ['has made way for another', SAVED, 'another', /Another guest has this number/, []],
  ['is untouched by a failed restore', BROKEN, 'stopped', /Nothing was deleted. The guest is off/, ['Start 110']],
  ['is gone', BROKEN, 'gone', /The guest is gone.*from:backups:backup\/safety/s, WAY_BACK],
  ['has lost its disks', BROKEN, 'no-disks', /has no disks/, WAY_BACK],
  ['is half restored', BROKEN, 'locked', /half restored.*unlock/s, WAY_BACK],
  ['cannot be seen after a failed restore', BROKEN, undefined, /is unknown/, WAY_BACK],
  ['has a restore with an unknown result', { ...SAVED, replace: { state: 'in-doubt' } }, undefined, /is unknown/, WAY_BACK],
  ['is gone, and had no disks to save', { replace: FAILED }, 'gone', /gone.*another backup/s, []],
  ['fails to start', { ...RESTORED, start: { ...FAILED, note: 'no bridge' } }, 'stopped', /^Restored, but NOT started.*no bridge.*safety.tar/s, ['Start 110']],
  ['is not reached by its start', RESTORED, 'stopped', /^Restored, but NOT started.*ended before.*safety.tar/s, ['Start 110']],
  ['cannot be seen after its start', { ...RESTORED, start: FAILED }, undefined, /^Restored, but NOT seen running/, ['Start 110']],
  ['is restored, and started by somebody', RESTORED, 'running', /^Restored: 110 metabase runs/, []],
])('the card of a failed overwrite whose guest %s', async (_, rows, guestAtEnd, text, buttons) => {
  expect(await cardOf('failed', rows, guestAtEnd)).toEqual({ text: expect.stringMatching(text), buttons });
});

test('a run that is under way names the safety backup once it exists', async () => {
  expect((await cardOf('running', { shutdown: {} }, undefined)).text).toBe('');
  expect((await cardOf('running', SAVED, undefined)).text).toContain(SAFETY);
});

test('a run whose start has an unknown result warns against a second restore, and offers nothing yet', async () => {
  const card = await cardOf('in-doubt', { ...RESTORED, start: { state: 'in-doubt' } }, 'stopped');
  expect(card).toEqual({ text: expect.stringContaining('do not restore it again'), buttons: [] });
});
