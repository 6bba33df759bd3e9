import { setImmediate } from 'node:timers/promises';
import { expect, test } from 'vitest';
import type { NodeCall } from '../../../../src/core/plans/plan.ts';
import { withScriptStop } from '../../../../src/runs/steps/script-stop.ts';
import { failed, NODE_CALL, note, requestOf } from '../scripted.ts';

/** A script runs for three pauses of its watcher, and somebody may ask to stop it. */

interface Scenario {
  readonly verb?: string;
  readonly isAsked?: boolean;
  readonly isRisky?: boolean;
  readonly hasSsh?: boolean;
  readonly answer?: Error;
  readonly signal?: AbortSignal;
}

async function watch({ verb = 'script.run', isAsked = true, isRisky, hasSsh = true, answer, signal }: Scenario) {
  const call = { ...NODE_CALL, verb, args: { name: 'for {run}' } } as unknown as NodeCall;
  const [stops, lines, bugs] = [[] as unknown[], [] as string[], [] as unknown[]];
  const script = Promise.withResolvers<string>();
  let pauses = 0;
  const wait = async () => {
    if (++pauses > 3) await script.promise.then(() => setImmediate());
  };
  const stopScript = async ({ args }: NodeCall, id: string) => {
    stops.push([args, id]);
    if (answer) throw answer;
  };
  const parts = {
    clock: { wait },
    side: { changed: async (_id: string, line: string) => void lines.push(line) },
    ssh: new Map(hasSsh ? [['off', { writer: { stopScript } }]] : []),
    store: { stopAsked: async () => isAsked, auditOf: async () => [] },
    onBroken: (error: unknown) => bugs.push(error),
  };
  const request = { ...requestOf([{ ...note(), call }]), votes: isRisky ? [{ kind: 'approve' }] : [] };
  const run = { parts, request, signal: signal ?? new AbortController().signal };
  const ended = withScriptStop(script.promise, call, run as never);
  await setImmediate();
  script.resolve('its result');
  expect(await ended).toBe('its result');
  await setImmediate();
  await setImmediate();
  return { stops, lines, bugs };
}

test.each<[string, Scenario, number, number, number]>([
  ['the node is asked until the script has ended', {}, 3, 0, 0],
  ['it is not while nobody asks for a stop', { isAsked: false }, 0, 0, 0],
  ['it is not while a second person is lacking', { isRisky: true }, 0, 0, 0],
  ['it is not for a call that is no script', { verb: 'ct.keys.set' }, 0, 0, 0],
  ['it is not when the bot stops', { signal: AbortSignal.abort() }, 0, 0, 0],
  ['it is not without SSH access', { hasSsh: false }, 0, 0, 0],
  ['a silent node is asked again, and people are told', { answer: failed('no') }, 3, 3, 0],
  ['a bug is not taken for an answer of the node', { answer: new TypeError('bug') }, 1, 0, 1],
])('%s', async (_, scenario, stops, lines, bugs) => {
  expect(await watch(scenario)).toEqual({
    stops: Array(stops).fill([{ name: 'for r1' }, 'r1']),
    lines: Array(lines).fill(expect.stringMatching(/The script was not stopped: no.*try again/)),
    bugs: Array(bugs).fill(scenario.answer),
  });
});
