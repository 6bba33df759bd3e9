import { expect, test } from 'vitest';
import type { StoredStep } from '../../../../src/core/store/store.ts';
import { FailedNode } from '../../../../src/runs/sequence/failed-node.ts';
import { failed, inTurn, journalOf, note, requestOf, row, START } from '../scripted.ts';

interface Scenario {
  /** What the cluster says of ovh2. */
  readonly online?: boolean | Error;
  readonly answers?: boolean;
  readonly rows?: readonly StoredStep[];
  readonly unattendedSeconds?: number;
}

async function failedNode({ online = false, answers = false, rows = [], unattendedSeconds }: Scenario) {
  const { clock, context, journal, side, store } = await journalOf(requestOf([note()]), rows);
  const settings = new Map<string, string>();
  Object.assign(store, { setting: async (key: string) => settings.get(key), saveSetting: settings.set.bind(settings) });
  const whyNodeMayBeOn = async (_cluster: string, _off: object, seconds: number, wait?: unknown) =>
    `${wait ? 'brief' : 'full'} after ${seconds} s`;
  Object.assign(side, { whyNodeMayBeOn });
  Object.assign(context.parts, { ssh: new Map() });
  const members =
    online instanceof Error
      ? online
      : [
          { name: 'ovh1', online: true },
          { name: 'ovh2', online },
          { name: 'ovh3', online: false },
        ];
  const reader = () => ({ nodes: inTurn([members]), stillAnswers: async () => answers });
  return { clock, node: Object.assign(new FailedNode(context, journal, { reader } as never), { unattendedSeconds }) };
}

// biome-ignore format: this is a table
test.each<[string, Scenario, { isSilent: boolean; isMember: boolean; isMissing: boolean }, RegExp?, RegExp?]>([
  ['is silent', {}, { isSilent: true, isMember: false, isMissing: true }],
  ['is back', { online: true }, { isSilent: false, isMember: true, isMissing: false }, /ovh2 is back/],
  ['is cut off, but answers', { answers: true }, { isSilent: false, isMember: false, isMissing: true }, /the failed node answers/, /ovh2 still runs/],
  ['cannot be asked for', { online: failed('no route') }, { isSilent: false, isMember: false, isMissing: false }],
])('a node that %s', async (_, scenario, expected, whyStopped, signOfLife) => {
  const { node } = await failedNode(scenario);
  const seen = { isSilent: await node.look('ovh2'), isMember: await node.isMember('ovh2'), isMissing: await node.isMissing('ovh2') };
  expect(seen).toEqual(expected);
  expect([node.whyStopped, node.signOfLife]).toEqual([whyStopped, signOfLife].map((words) => words && expect.stringMatching(words)));
});

test.each<[string, Scenario, string]>([
  ['right after a step', { rows: [row(0, { startedAt: START })] }, 'brief after 0 s'],
  ['after a step that has waited', { rows: [row(0, { startedAt: START - 21_000 })] }, 'full after 0 s'],
  ['after a restart', { unattendedSeconds: 5 }, 'full after 5 s'],
])('how long its silence is awaited %s', async (_, scenario, expected) => {
  const { node } = await failedNode(scenario);
  expect(await node.whyMayBeOn({ node: 'ovh2', since: 0 })).toBe(expected);
  expect(await node.whyMayBeOn(undefined)).toBeUndefined();
});

test.each<[string, number | undefined, string, number, number | undefined]>([
  ['shortens the time that a restart has left unattended', 3600, 'ovh2', 30, 30],
  ['does not lengthen it', 10, 'ovh2', 30, 10],
  ['of another node does not count', 3600, 'ovh3', 30, 3600],
  ['from the future does not count', 3600, 'ovh2', -30, 3600],
  ['means nothing without a restart', undefined, 'ovh2', 30, undefined],
])('a saved silence %s', async (_, unattendedSeconds, silentNode, secondsAgo, expected) => {
  const { clock, node } = await failedNode({ unattendedSeconds });
  await node.saveSilence(silentNode);
  await clock.wait(secondsAgo * 1000);
  await node.loadSilence('ovh2');
  expect(node.unattendedSeconds).toBe(expected);
});
