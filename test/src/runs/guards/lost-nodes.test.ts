import { setImmediate } from 'node:timers/promises';
import { describe, expect, test, vi } from 'vitest';
import { shutdownStep, startStep } from '../../../../src/core/operations/guest/power.ts';
import { nodePowerStep } from '../../../../src/core/operations/node/power.ts';
import type { PlannedStep } from '../../../../src/core/plans/plan.ts';
import type { StoredStep } from '../../../../src/core/store/store.ts';
import { LostNodes } from '../../../../src/runs/guards/lost-nodes.ts';
import { CT, failed, inTurn, journalOf, move, note, requestOf, row, START } from '../scripted.ts';

const reboot = nodePowerStep('ovh1', 'reboot', { starts: [103], goes: [103] });

describe('while ovh1 is emptied into ovh2 and rebooted', () => {
  const steps = [move(CT, 'ovh2'), reboot, note(), startStep(CT), shutdownStep(CT, 60)];
  const up = (name: string, uptime?: number) => ({ name, online: true, uptime });
  const off = (name: string, hastate?: string) => ({ name, online: false, hastate });
  /** The seconds that have passed since the run began, and what the cluster then lists. */
  type Poll = readonly [number, object | Error];

  async function watch(polls: readonly Poll[], rows: readonly StoredStep[] = [], plan = steps) {
    const request = requestOf(plan);
    const { journal, clock } = await journalOf(request, rows);
    const nodes = inTurn(polls.map(([, node]) => (node instanceof Error ? node : [node])));
    const lost = new LostNodes(request, journal, { reader: () => ({ nodes }) } as never, clock);
    const signals = plan.map((step) => lost.signalFor(step));
    for (const [seconds] of polls) {
      clock.elapsedMs = seconds * 1000;
      await lost.poll();
    }
    return { lost, signals };
  }
  const [rebooting, back] = [[row(1, { state: 'intent' })], [row(1, { endedAt: START + 900_000 })]];

  // biome-ignore format: this is a table
  test.each<[string, Poll[], StoredStep[], string[], RegExp | undefined]>([
    ['ovh2 is up', [[0, up('ovh2', 5000)], [10, up('ovh2', 4940)]], [], [], undefined],
    ['it is missing for less than a minute', [[0, off('ovh2')], [59, off('ovh2')]], [], ['ovh2'], undefined],
    ['it is missing for a minute', [[0, off('ovh2')], [60, off('ovh2')]], [], [], /ovh2 is unreachable/],
    ['it is being fenced', [[0, off('ovh2', 'fence')]], [], [], /ovh2 is unreachable/],
    ['it is missing twice, briefly', [[0, off('ovh2')], [30, up('ovh2')], [60, off('ovh2')]], [], ['ovh2'], undefined],
    ['it is back after it was lost', [[0, off('ovh2', 'fence')], [10, up('ovh2', 5000)]], [], [], /ovh2 was away/],
    ['it has crashed between two polls', [[0, up('ovh2', 5000)], [10, up('ovh2', 4939)]], [], [], /ovh2 was away/],
    ['it has crashed while the bot was away', [[1000, up('ovh2', 939)]], [], [], /ovh2 was away/],
    ['its uptime is not known', [[0, up('ovh2', 5000)], [10, up('ovh2', 0)]], [], [], undefined],
    ['the cluster does not answer', [[0, failed('silent')], [90, failed('silent')]], [], [], undefined],
    ['ovh3 was off from the start', [[0, off('ovh3')], [90, off('ovh3')]], [], [], undefined],
    ['ovh3 is switched on', [[1000, up('ovh3', 5)]], [], [], undefined],
    ['ovh3 goes away', [[0, up('ovh3', 5000)], [10, off('ovh3', 'fence')]], [], [], /ovh3 is unreachable/],
    ['ovh1 goes before its reboot', [[0, off('ovh1', 'fence')]], [row(1, { state: 'pending', sent: 0 })], [], /ovh1 is unreachable/],
    ['ovh1 is away for its reboot', [[0, off('ovh1')], [90, off('ovh1')]], rebooting, [], undefined],
    ['ovh1 has been up since its reboot', [[1000, up('ovh1', 100)]], back, [], undefined],
    ['ovh1 has booted once more', [[1000, up('ovh1', 39)]], back, [], /ovh1 was away/],
    ['ovh1 boots once more later', [[1000, up('ovh1', 500)], [1010, up('ovh1', 100)]], back, [], /ovh1 was away/],
    ['ovh2 has booted at the same time', [[1000, up('ovh2', 100)]], back, [], /ovh2 was away/],
    ['ovh1 is up again before its step has ended', [[0, up('ovh1', 5000)], [10, up('ovh1', 5)]], rebooting, [], undefined],
    ['ovh2 has been up since the run began', [[1000, up('ovh2', 940)]], [], [], undefined],
    ['ovh2 goes during the reboot of ovh1', [[0, off('ovh2', 'fence')]], rebooting, [], /ovh2 is unreachable/],
    ['two nodes are lost', [[0, off('ovh2', 'fence')], [10, off('ovh1', 'fence')]], [], [], /ovh2 .*; ovh1 /],
    ['ovh1 goes again after its reboot', [[1000, off('ovh1', 'fence')]], back, [], /ovh1 is unreachable/],
  ])('%s', async (_, polls, rows, missing, why) => {
    const { lost } = await watch(polls, rows);
    expect([lost.missing, lost.why]).toEqual([missing, why && expect.stringMatching(why)]);
  });

  test.each([
    ['a gate waits for it', { probes: [{ kind: 'cluster-settled', nodes: ['ovh3'] }], seconds: 0 }, ['ovh3']],
    ['a gate waits for something else', { probes: [{ kind: 'other', nodes: ['ovh3'] }], seconds: 0 }, []],
  ])('a node that no step works on is missed only if %s', async (_, gate, missing) => {
    const { lost } = await watch([[0, off('ovh3')]], [], [{ ...reboot, gate } as unknown as PlannedStep]);
    expect(lost.missing).toEqual(missing);
  });

  test('a step that waits for HA to place guests ends with the loss of any node, and only then', async () => {
    const settle = { probe: { ...reboot.probe, arrive: [] }, seconds: 60 };
    const plan = [move(CT, 'ovh2'), { ...reboot, settle } as unknown as PlannedStep];
    const [well, bad] = [await watch([[0, up('ovh2')]], [], plan), await watch([[0, off('ovh2', 'fence')]], [], plan)];
    expect([well.signals[1]?.aborted, bad.signals[1]?.reason]).toEqual([false, expect.stringContaining('ovh2')]);
    expect(bad.lost.spares(2)).toBe(false);
  });

  test('the nodes are read after each pause while the work goes on, and not after it', async () => {
    const request = requestOf(steps);
    const { journal, clock } = await journalOf(request, []);
    const pauses: (() => void)[] = [];
    clock.wait = () => new Promise((resolve) => pauses.push(resolve));
    const nodes = vi.fn(async () => []);
    const lost = new LostNodes(request, journal, { reader: () => ({ nodes }) } as never, clock);
    const endPause = async () => {
      await setImmediate();
      pauses.shift()?.();
      await setImmediate();
    };
    await lost.watchDuring(() => endPause().then(endPause));
    await endPause();
    expect([nodes.mock.calls.length, pauses]).toEqual([2, []]);
  });

  test('a bug in reading the nodes is not taken for silence', async () => {
    await expect(watch([[0, new TypeError('bug')]])).rejects.toThrow('bug');
  });

  test('a reboot that fits between two polls is no crash', async () => {
    const request = requestOf(steps);
    const { journal, clock } = await journalOf(request, []);
    const nodes = inTurn([[up('ovh1', 5000)], [up('ovh1', 5)]]);
    const lost = new LostNodes(request, journal, { reader: () => ({ nodes }) } as never, clock);
    await lost.poll();
    await journal.write(row(1, { endedAt: START }), 'result');
    await lost.poll();
    expect(lost.why).toBeUndefined();
  });

  test('a node that was missing is no longer once its reboot is ordered', async () => {
    const request = requestOf(steps);
    const { journal, clock } = await journalOf(request, []);
    const lost = new LostNodes(
      request,
      journal,
      { reader: () => ({ nodes: inTurn([[off('ovh1')]]) }) } as never,
      clock,
    );
    await lost.poll();
    const before = lost.missing;
    await journal.write(rebooting[0]!, 'intent');
    await lost.poll();
    expect([before, lost.missing]).toEqual([['ovh1'], []]);
  });

  test('a node that was shut down stays off as planned', async () => {
    const { lost } = await watch([[0, off('ovh1', 'fence')]], [row(0)], [nodePowerStep('ovh1', 'shutdown', {})]);
    expect(lost.why).toBeUndefined();
  });

  test.each([
    ['ovh2', [0], [2, 3]],
    ['ovh1', [0, 1, 3, 4], []],
  ])('the loss of %s ends the steps %j, and spares %j', async (node, ended, spared) => {
    const { lost, signals } = await watch([[0, off(node, 'fence')]]);
    const numbers = [...steps.keys()];
    expect(numbers.filter((n) => signals[n]?.aborted)).toEqual(ended);
    expect(numbers.filter((n) => lost.signalFor(steps[n]!).aborted)).toEqual(ended);
    expect(numbers.filter((n) => lost.spares(n))).toEqual(spared);
  });
});
