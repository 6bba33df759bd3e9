import { expect, onTestFinished, test, vi } from 'vitest';
import { startStep } from '../../../../src/core/operations/guest/power.ts';
import { LostNodes } from '../../../../src/runs/guards/lost-nodes.ts';
import { RunLocks } from '../../../../src/runs/locks.ts';
import { StepTurns } from '../../../../src/runs/sequence/step-turns.ts';
import { CT, goldenRequest, journalOf, requestOf } from '../scripted.ts';

interface Scenario {
  /** The state of the run that has the guest's lock. */
  readonly holder?: 'running' | 'in-doubt';
  readonly lost?: Partial<Pick<LostNodes, 'why' | 'missing' | 'spares'>>;
  readonly waitedHours?: number;
}

const STEP = startStep(CT);

async function turnsWith({ holder, lost }: Scenario) {
  onTestFinished(() => void vi.restoreAllMocks());
  vi.spyOn(RunLocks.prototype, 'takeForStep').mockResolvedValue(holder && 'r2');
  const { clock, context, journal, store } = await journalOf(requestOf([STEP]), []);
  Object.assign(store, { request: async () => ({ state: holder }) });
  const turns = new StepTurns(context, journal, {} as never);
  if (lost) Object.assign(turns, { lostNodes: { missing: [], spares: () => false, ...lost } });
  return { clock, context, turns };
}

// biome-ignore format: this is a table
test.each<[string, Scenario, string, RegExp, boolean]>([
  ['nothing is in its way', {}, 'go', /^$/, false],
  ['another run has its guest', { holder: 'running' }, 'again', /^run r2 .* has not ended/, false],
  ['it has waited five hours for that run', { holder: 'running', waitedHours: 5 }, 'again', /has not ended/, false],
  ['it has waited six', { holder: 'running', waitedHours: 6 }, 'refused', /^waited 6 h in vain/, false],
  ['the result of that run is unknown', { holder: 'in-doubt' }, 'refused', /run cancel id:r2/, false],
  ['all nodes are there', { lost: {} }, 'go', /^$/, false],
  ['a node is missing', { lost: { missing: ['ovh3'] } }, 'again', /^ovh3 is unreachable/, false],
  ['a node is lost', { lost: { why: 'ovh3 is lost' } }, 'stop', /not done, ovh3 is lost/, true],
  ['that loss spares it', { lost: { why: 'ovh3 is lost', spares: () => true } }, 'go', /^$/, false],
])('the turn of a step when %s', async (_, scenario, kind, note, endsRun) => {
  const { clock, turns } = await turnsWith(scenario);
  if (scenario.waitedHours) {
    await turns.before(0, STEP);
    await clock.wait(scenario.waitedHours * 3_600_000);
  }
  expect({ note: '', ...(await turns.before(0, STEP)) }).toEqual({ kind, note: expect.stringMatching(note) });
  expect(turns.endsBefore(0)).toBe(endsRun);
});

test.each([true, false])('waiting runs are woken only if the step begins a part: %s', async (beginsPart) => {
  const poll = vi.fn();
  const { context, turns } = await turnsWith({ lost: { poll } as never });
  const onLocksFreed = vi.fn();
  Object.assign(context.parts, { onLocksFreed });
  vi.spyOn(RunLocks.prototype, 'releaseBefore').mockResolvedValue(beginsPart);
  await turns.reach(0);
  expect([onLocksFreed.mock.calls.length, poll.mock.calls.length]).toEqual([Number(beginsPart), Number(beginsPart)]);
});

test.each([
  ['node-drain', true],
  ['ssh-revoke', false],
])('whether a lost node concerns a run of %s', async (command, concerns) => {
  const { context, journal } = await journalOf(goldenRequest(command), []);
  expect(new StepTurns(context, journal, {} as never).lostNodes instanceof LostNodes).toBe(concerns);
});
