import { openSelftestChannel } from '../../../adapters/store/selftest-channel.ts';
import { connectSsh } from '../../../src/cli/connect-ssh.ts';
import { followSelftest } from '../../../src/cli/selftest/follow.ts';
import { selftestReport } from '../../../src/cli/selftest/report-text.ts';
import { systemClock } from '../../../src/core/clock.ts';
import { makeLog } from '../../../src/core/log.ts';
import type { RequestRecord } from '../../../src/core/plans/request.ts';
import { CANCEL_REQUEST } from '../../../src/core/text/common-words.ts';
import { newRequestId } from '../../../src/requests/draft.ts';
import {
  readSelftestProgress,
  type SelftestProgress,
  type SelftestWish,
  selftestVerdictOf,
} from '../../../src/selftest/progress.ts';
import { selftestPlanLines } from '../../../src/selftest/texts.ts';
import type { World, WorldOptions } from '../../support/fakes/bot-world.ts';
import { openTestWorld } from '../../support/fakes/test-world.ts';

/** A world with a terminal beside its bot, and people who say yes to what a selftest asks. */

export function openSelftestWorld(options: WorldOptions = {}): Promise<World> {
  return openTestWorld({
    ssh: true,
    automations: [],
    ...options,
    simulator: { speed: 600, taskMs: 1, ...options.simulator },
  });
}

export function atTerminal(world: World, wanted: Partial<SelftestWish> = {}, isDemo = false) {
  const line = openSelftestChannel(world.config.store);
  const ctrlC = new AbortController();
  const said: string[] = [];
  const id = newRequestId();
  let isKilled = false;
  const writeRequest = (text: string) => (isKilled ? Promise.reject(new Error('killed')) : line.writeRequest(text));
  const terminal = {
    line: { ...line, writeRequest },
    clock: world.clock,
    say: (text: string) => void said.push(text),
    interrupted: ctrlC.signal,
    isDemo,
  };
  let isOver = false;
  const ended = followSelftest({ id, cluster: 'off', ...wanted }, terminal)
    .then((progress) => ({
      progress,
      verdict: selftestVerdictOf(progress),
      report: selftestReport(progress, world.config),
    }))
    .finally(() => {
      isOver = true;
      return line.close();
    });
  ended.catch(() => undefined);
  return {
    id,
    ended,
    screen: () => said.join('\n'),
    isOver: () => isOver,
    interrupts: () => ctrlC.abort(),
    async isKilled() {
      isKilled = true;
      await ended.catch(() => undefined);
    },
  };
}

export const progressOf = async (world: World): Promise<SelftestProgress> => (await readSelftestProgress(world.store))!;

/** The next request that waits for people; none once the selftest has ended. */
export async function nextRequest(world: World): Promise<RequestRecord | undefined> {
  for (;;) {
    const [request] = await world.store.requests({ states: ['waiting'] });
    if (request) return request;
    if ((await progressOf(world)).phase === 'ended') return undefined;
    await world.clock.wait(1000);
  }
}

/** As the preset `team` wants it, by the buttons of its card. */
export async function agrees(world: World, request: RequestRecord): Promise<void> {
  const { id, plan, risk } = request;
  await world.alice.reads(id, `[${CANCEL_REQUEST}]`);
  if (risk === 'routine') await world.alice.runsIt(id);
  if (risk === 'destructive') await world.alice.confirms(String(plan.target.vmid));
  if (risk !== 'routine') await world.oscar.clicks('Approve', id);
  await world.slack.waitFor(async () => (await world.store.request(id))?.state !== 'waiting', `${id} to be approved`);
}

/** Says yes until that command is asked for, and resolves its request; without one, to the end. */
export async function agreeUntil(world: World, command?: string): Promise<RequestRecord | undefined> {
  for (;;) {
    const request = await nextRequest(world);
    if (!request || request.command === command) return request;
    await agrees(world, request);
  }
}

export async function started(world: World, wanted: Partial<SelftestWish> = {}) {
  const terminal = atTerminal(world, wanted);
  await world.alice.clicks('Start', terminal.id);
  await world.slack.waitFor(async () => (await progressOf(world)).sponsor, 'the selftest to start');
  return terminal;
}

/** All that a selftest could leave or damage. */
export async function clusterOf({ clock, config, simulator, store }: World) {
  const { state, volumes } = simulator.world;
  const [ssh] = connectSsh(config, clock, makeLog('error'), systemClock);
  const jumpKeys = await ssh?.reader.jumpKeys(simulator.nodes[0]!, 'bascule-jump').finally(() => ssh.close());
  return structuredClone({
    guests: [...state.guests.values()].map(({ vmid, node, running, config }) => ({ vmid, node, running, config })),
    replication: [...state.jobs.keys()],
    backupJobs: state.backupJobs,
    ha: [...state.ha.resources.keys()],
    volumes: volumes.map(({ node, volid }) => `${node ?? ''} ${volid}`).sort(),
    jumpKeys,
    grants: await store.keptRecords('grants'),
    open: await store.requests({ states: ['waiting', 'approved', 'running', 'undoing', 'in-doubt'] }),
  });
}

export const planOf = async (world: World, wanted = {}) =>
  selftestPlanLines(await world.bot.selftests.survey({ id: 'abcd1234', cluster: 'off', at: 0, ...wanted })).join('\n');
