import { expect } from 'vitest';
import type { ClusterReader, ProbeAnswer, TaskResult } from '../../../../src/core/cluster/cluster.ts';
import type { CurrentGuest, GuestLocation } from '../../../../src/core/cluster/guest-lookup.ts';
import { Failed, type FailureKind } from '../../../../src/core/failure.ts';
import { definitionOf, operationOf } from '../../../../src/core/operations/index.ts';
import type { ProbedCluster } from '../../../../src/core/operations/operation.ts';
import type { Probe, TimedTrace } from '../../../../src/core/plans/probe.ts';
import type { ApiRead } from '../../../../src/core/pve/api-reads.ts';
import { textWith } from '../../../handlers/checks/findings.ts';
import { planContext } from '../../../support/commands/call-command.ts';
import { NOW } from '../../../support/commands/fake-cluster-reader.ts';
import { failure, type Scenario, scenarioWith } from '../../../support/commands/scenario.ts';

/**
 * A row calls one probe on the four nodes of `fourNodes`, a minute after its step began. The answers are worked out from
 * the rule: none is copied from a run. test/adapters/proxmox/probe.test.ts asks some of them over HTTP.
 */
export type Row = [name: string, probe: Probe, answer: object, ...given: readonly Given[]];

export type Given = (scenario: ProbeScenario) => void;

interface Task {
  readonly type: string;
  /** It is undefined while the task runs. */
  readonly exit: string | undefined;
  readonly secondsAgo: number;
  readonly node: string;
  readonly vmid: number;
  readonly who: string;
  readonly end?: Partial<TaskResult>;
}

interface ProbeScenario extends Scenario {
  readonly tasks: Task[];
  /** What the API answers, by path. */
  readonly answers: Record<string, (query: ApiRead['query']) => unknown>;
  /** By vmid: what the configuration and the status of a guest have, wherever it is. */
  readonly configs: Record<number, object>;
  readonly statuses: Record<number, object>;
  reader: Partial<ClusterReader>;
  trace: TimedTrace;
  /** It is called where the probe waits. */
  onWait?: (ms: number) => void;
}

export const CT = { node: 'ovh1', type: 'lxc', vmid: 103 } as const;
export const VM = { node: 'ovh3', type: 'qemu', vmid: 200 } as const;
export const OUR_MARK = 'bascule:r-1';
export const OK = 'OK';
export const FAILED = 'it failed';
export const KILLED = 'unexpected status';
export const RUNS = undefined;
const TOKEN = 'bascule@pve!bot';

type Extras = Partial<Pick<ProbeAnswer, 'underWay' | 'locked' | 'again' | 'neverBegan' | 'result' | 'taskError'>> & {
  readonly gaveUp?: true;
  readonly warning?: true;
};

/** `words` are found in the evidence, or in the advice after it. What `extras` leaves out, the answer must not have. */
export const is = (state: ProbeAnswer['state'], words: string | RegExp = '', extras: Extras = {}) => ({
  state,
  text: textWith([words]),
  ...extras,
});
/** The answer names a task too. */
export const byTask = (...answer: Parameters<typeof is>) => ({ ...is(...answer), hasTask: true });
/** The probe throws Failed, which the adapter reports as unknown. */
export const UNANSWERED = { state: 'unanswered' };

const upidOf = ({ node, secondsAgo, type, vmid, who }: Task) =>
  `UPID:${node}:00000001:00000001:${(NOW / 1000 - secondsAgo).toString(16).toUpperCase()}:${type}:${vmid}:${who}:`;

/** Unless it says otherwise, our token began it 30 seconds ago: for VM 200 if its type is one of VMs, else for CT 103. */
export const task =
  (type: string, exit: string | undefined, parts: Partial<Task> = {}): Given =>
  ({ tasks }) => {
    const { node, vmid } = type.startsWith('qm') ? VM : CT;
    tasks.push({ exit, node, vmid, secondsAgo: 30, who: TOKEN, ...parts, type });
  };

/** Proxmox has named the last of these tasks in its answer to the call. */
export const named: Given = (scenario) => {
  scenario.trace = { ...scenario.trace, upid: upidOf(scenario.tasks.at(-1)!) };
};

export const waited =
  (ms: number): Given =>
  (scenario) => {
    scenario.trace = { ...scenario.trace, intentAt: NOW - ms };
  };

export const api =
  (path: string, answer: unknown): Given =>
  ({ answers }) => {
    answers[path] = typeof answer === 'function' ? (answer as () => unknown) : () => answer;
  };

export const apiFails = (path: string, kind?: FailureKind): Given => api(path, () => failure(kind));

export const config =
  (vmid: number, settings: object): Given =>
  ({ configs }) => {
    configs[vmid] = settings;
  };

export const status =
  (vmid: number, parts: object): Given =>
  ({ statuses }) => {
    statuses[vmid] = parts;
  };

export const reads =
  (answers: Partial<ClusterReader>): Given =>
  (scenario) => {
    scenario.reader = { ...scenario.reader, ...answers };
  };

export const gone =
  (vmid: number): Given =>
  ({ world }) => {
    world.guests = world.guests.filter((guest) => guest.vmid !== vmid);
  };

function assertUp({ world }: ProbeScenario, node: string): void {
  if (!world.nodes.some(({ name, online }) => name === node && online)) failure('unavailable');
}

function guestAt(scenario: ProbeScenario, { node, type, vmid }: GuestLocation) {
  assertUp(scenario, node);
  const found = scenario.world.guests.find((guest) => guest.vmid === vmid && guest.node === node);
  return found && (found.type ?? 'lxc') === type ? found : failure('not-found');
}

function answerTo({ path, query }: ApiRead, scenario: ProbeScenario): unknown {
  const { answers, configs, statuses, tasks, world } = scenario;
  const [, root, node = '', type, vmid, part] = path.split('/');
  if (root === 'nodes') assertUp(scenario, node);
  const given = answers[decodeURIComponent(path)];
  if (given) return given(query);
  if (path === '/cluster/resources') return world.guests.map((guest) => ({ type: 'lxc', ...guest, tags: undefined }));
  if (type === 'time') return { time: (NOW + (world.ahead ?? 0)) / 1000 };
  if (type === 'tasks') {
    const listed = tasks.filter((one) => one.node === node && NOW / 1000 - one.secondsAgo >= Number(query['since']));
    return listed.map((one) => ({ upid: upidOf(one) }));
  }
  if (type !== 'lxc' && type !== 'qemu') return failure('not-found');
  const guest = guestAt(scenario, { node, type, vmid: Number(vmid) });
  if (part === 'status') return { status: guest.status ?? 'stopped', ...statuses[guest.vmid] };
  return part === 'config' ? { ...configs[guest.vmid] } : [];
}

function clusterOf(scenario: ProbeScenario): ProbedCluster {
  const { everything } = scenario.context(planContext(scenario.world));
  const taskOf = (upid: string) => scenario.tasks.find((one) => upidOf(one) === upid) ?? failure('not-found');
  async function settings(spot: GuestLocation) {
    const { vmid } = guestAt(scenario, spot);
    return new Map(Object.entries(scenario.world.settings?.[vmid] ?? {}));
  }
  return {
    tokenId: TOKEN,
    read: async (read, schema) => schema.parse(answerTo(read, scenario)),
    freshReader: () => ({ ...everything, settings, ...scenario.reader }),
    async guestTasks(node, vmid, types, sinceMs, who) {
      assertUp(scenario, node);
      return scenario.tasks
        .filter((one) => one.node === node && one.vmid === vmid && types.includes(one.type))
        .filter((one) => NOW - one.secondsAgo * 1000 >= sinceMs && (who === undefined || one.who === who))
        .toSorted((a, b) => a.secondsAgo - b.secondsAgo)
        .map(upidOf);
    },
    async taskState(upid, node) {
      assertUp(scenario, node);
      const { exit } = taskOf(upid).node === node ? taskOf(upid) : failure('not-found');
      return { running: exit === undefined, exit: exit ?? '' };
    },
    taskEnd: async (upid, exit) => ({
      ok: exit === OK,
      warnings: 0,
      exit,
      killed: false,
      log: [],
      ...taskOf(upid).end,
    }),
    wait: async (ms) => scenario.onWait?.(ms),
  };
}

export function outlineOf({ evidence, next, upid, gaveUp, warning, ...rest }: ProbeAnswer): object {
  const text = [evidence, next, gaveUp, warning].filter((part) => part !== undefined).join(' | ');
  const has = (value: string | undefined) => (value === undefined ? undefined : true);
  return { ...rest, text, hasTask: has(upid), gaveUp: has(gaveUp), warning: has(warning) };
}

export const TRACE: TimedTrace = { run: 'r-1', intentAt: NOW - 60_000, now: NOW };

async function ask(probe: Probe, given: readonly Given[]): Promise<object> {
  const scenario: ProbeScenario = {
    ...scenarioWith(),
    ...{ tasks: [], answers: {}, configs: {}, statuses: {}, reader: {}, trace: TRACE },
  };
  for (const arrange of given) arrange(scenario);
  try {
    return outlineOf(await definitionOf(probe).probe!(clusterOf(scenario), probe, scenario.trace));
  } catch (error) {
    if (error instanceof Failed) return UNANSWERED;
    throw error;
  }
}

export async function expectProbeAnswer(probe: Probe, answer: object, ...given: readonly Given[]): Promise<void> {
  expect(await ask(probe, given)).toEqual(answer);
}
export const gaveUp = { gaveUp: true } as const;
export const underWay = { underWay: true };

/** Right before its call, the guard of an operation looks at the guest, which an earlier step may have seen too. */
export type GuardRow = [name: string, probe: Probe, objects: boolean, now: CurrentGuest, before?: CurrentGuest];

export const seen = (state: string, settings: object = {}) =>
  ({ status: state, settings: new Map(Object.entries(settings)) }) as unknown as CurrentGuest;

export const expectGuard = (...[, probe, objects, now, before]: GuardRow): void =>
  expect(operationOf(probe).guard!(probe, now, before) !== undefined).toBe(objects);
