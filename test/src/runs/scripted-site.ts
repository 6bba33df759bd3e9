import { setImmediate } from 'node:timers/promises';
import { onTestFinished, vi } from 'vitest';
import { GIB } from '../../../src/core/basics/byte-units.ts';
import { systemClock } from '../../../src/core/clock.ts';
import type { TaskResult } from '../../../src/core/cluster/cluster.ts';
import { startStep } from '../../../src/core/operations/guest/power.ts';
import { replaceStep, restoreStep } from '../../../src/core/operations/guest/restore.ts';
import { setAsideSteps } from '../../../src/core/operations/guest/set-aside.ts';
import { joinMembers } from '../../../src/core/plans/members.ts';
import type { ApiCall, NodeCall, Plan, PlannedStep, Probe } from '../../../src/core/plans/plan.ts';
import type { NewAuditEntry, StoredStep } from '../../../src/core/store/store.ts';
import { PlanRun } from '../../../src/runs/sequence/run.ts';
import { RoomWatch } from '../../../src/runs/steps/room-watch.ts';
import { setAside } from '../../support/commands/set-aside.ts';
import { failed, JumpingClock, note as recordNote, requestOf, row, START, sees } from './scripted.ts';

/**
 * Whole runs against a scripted site, on a clock that moves only while they wait. The log has a word for each call, and
 * `+1` where the restore of guest 1 has ended well. Guests come from ovh2, and go to the thin storage `tank` of ovh1.
 */

export interface SiteGuest {
  readonly vmid: number;
  readonly node?: string;
  readonly startOrder?: number;
  readonly mayNotFit?: true;
  /** Its restore takes so long, and writes so many percent of the storage meanwhile. */
  readonly seconds?: number;
  readonly writes?: number;
  readonly storage?: string;
}

export interface SiteState {
  isNodeBack: boolean;
  isCancelled: boolean;
  isApiDown: boolean;
  isSshDown: boolean;
  isTargetLost: boolean;
  /** Another machine answers at the address of a guest. */
  isAddressTaken: boolean;
  /** How full `tank` is without the restores, in percent. */
  fill: number;
  /** Calls with these words in the log are refused, or never leave the bot. */
  refuses: readonly string[];
  cannotSend: readonly string[];
  /** The node finds that a restored file has changed. */
  isFileUsed: boolean;
  isBackupUnread?: boolean;
  areStoragesUnread?: boolean;
  /** A stopped restore does not end by itself, so Proxmox kills it. */
  killsOnStop?: boolean;
}

export interface SiteStory extends Partial<SiteState> {
  /** The changes of the site, by the second at which they happen. */
  readonly at?: Readonly<Record<number, Partial<SiteState>>>;
  /** With rows, an earlier process has begun the run. */
  readonly rows?: readonly Partial<StoredStep>[];
  readonly cutOff?: string;
  /** The figure of `tank` is renewed only every 10 s, first at this second. */
  readonly reportsFrom?: number;
}

type ScriptedPlan = Plan & { readonly guest: SiteGuest };

const refOf = ({ node = 'ovh1', vmid }: SiteGuest) => ({ node, type: 'lxc', vmid, name: 'web' }) as const;

export function planFor(guest: SiteGuest, steps: readonly PlannedStep[], more: Partial<Plan> = {}): ScriptedPlan {
  const { mayNotFit, vmid } = guest;
  const risks = mayNotFit ? [{ code: 'may-not-fit', says: '', vmid } as const] : [];
  const target = { kind: 'guest', id: String(vmid), name: 'web', vmid } as const;
  return { ...requestOf(steps, { target, risks, ...more }).plan, guest };
}

const restoring = (guest: SiteGuest) =>
  restoreStep(refOf(guest), `backup-${guest.vmid}`, { storage: guest.storage ?? 'tank' });

export const copyPlan = (guest: SiteGuest, command = 'ct restore') =>
  planFor(guest, [{ ...restoring(guest), undo: [] }, startStep(refOf(guest))], { command });

export const overwritePlan = (guest: SiteGuest) =>
  planFor(guest, [replaceStep(refOf(guest), `backup-${guest.vmid}`, '', { storage: 'tank' })]);

/** With `isNodeUp`, only the guest's storage has failed. */
export function recoveryPlan(guest: SiteGuest, isNodeUp = false): ScriptedPlan {
  const { node, type, vmid } = refOf(guest);
  const off = isNodeUp ? {} : { whileOff: { node: 'ovh2', since: 0 } };
  const [, takeOver] = setAsideSteps(setAside({ vmid }), node);
  const probe = { kind: 'guest-restored', node, type, vmid, isRecovery: true } as const;
  const steps = [
    { ...takeOver, ...off },
    { ...restoring(guest), probe, undo: [], goesWith: takeOver.name },
    { ...recordNote('keep'), secures: true as const, goesWith: takeOver.name },
    { ...startStep(refOf(guest)), ...off },
  ];
  return planFor(guest, steps, { recovery: { source: 'backup', startOrder: guest.startOrder } });
}

/** Each list of plans is one request, and all run at once. */
export async function runOnSite(requests: readonly (readonly ScriptedPlan[])[], story: SiteStory = {}) {
  const site: SiteState = {
    ...{ isNodeBack: false, isCancelled: false, isApiDown: false, isSshDown: false, isTargetLost: false },
    ...{ isAddressTaken: false, isFileUsed: false, fill: 50, refuses: [], cannotSend: [], ...story },
  };
  const { after, clock, runUntil } = steppingClock();
  for (const [second, change] of Object.entries(story.at ?? {}))
    void after(Number(second) * 1000).then(() => Object.assign(site, change));
  const log: string[] = [];
  const guestOf = (vmid: number) => requests.flat().find(({ guest }) => guest.vmid === vmid)!.guest;
  const tasks = new Map<number, { begunAt: number; end: PromiseWithResolvers<boolean>; isStopped?: true }>();
  const cutOffIf = (isDown: boolean | undefined) => {
    if (isDown) throw failed('no route', { sent: 'no' });
  };

  let fullest = 0;
  let records = 0;
  function fillOfTank(): number {
    let percent = site.fill;
    for (const [vmid, { begunAt, isStopped }] of tasks) {
      const { seconds = 60, storage, writes = 0 } = guestOf(vmid);
      if (!isStopped && !storage) percent += writes * Math.min(1, (clock.elapsedMs - begunAt) / 1000 / seconds);
    }
    fullest = Math.max(fullest, percent);
    return percent;
  }
  let reported = site.fill;
  const report = () => {
    reported = fillOfTank();
    void after(10_000).then(report);
  };
  if (story.reportsFrom !== undefined) void after(story.reportsFrom * 1000).then(report);
  function note(word: string): void {
    cutOffIf(site.cannotSend.includes(word));
    log.push(word);
    if (site.refuses.includes(word)) throw failed('refused', { kind: 'refused', sent: 'refused' });
  }
  function beginRestore(vmid: number) {
    note(`restore${vmid}`);
    const task = { begunAt: clock.elapsedMs, end: Promise.withResolvers<boolean>() };
    tasks.set(vmid, task);
    void after((guestOf(vmid).seconds ?? 60) * 1000).then(() => task.end.resolve(true));
    return { upid: upidOf(vmid) };
  }
  const writer = {
    name: 'off',
    async send({ method, params, path }: ApiCall) {
      cutOffIf(site.isApiDown);
      if (params['restore']) return beginRestore(Number(params['vmid']));
      const [, node, vmid] = /nodes\/(\w+)\/lxc\/(\d+)\/status\/start/.exec(path) ?? [];
      if (method !== 'DELETE') note(vmid ? `${node === 'ovh2' ? 'home' : 'start'}${vmid}` : path);
      else {
        const stopped = vmidOfTask(decodeURIComponent(path));
        if (tasks.has(stopped)) note(`stop${stopped}`);
        fillOfTank();
        const task = tasks.get(stopped);
        if (task) Object.assign(task, { isStopped: true }).end.resolve(false);
      }
      return {};
    },
    async followTask(upid: string): Promise<TaskResult> {
      const vmid = vmidOfTask(upid);
      const ok = await (tasks.get(vmid)?.end.promise ?? true);
      cutOffIf(site.isApiDown);
      if (ok) log.push(`+${vmid}`);
      return {
        ok,
        exit: ok ? 'OK' : 'interrupted by signal',
        warnings: 0,
        killed: !ok && site.killsOnStop,
      } as TaskResult;
    },
    async probe(probe: Probe) {
      cutOffIf(site.isApiDown);
      if (probe.kind === 'guest-running')
        return sees(
          log.some((word) => /^(start|home)/.test(word) && word.endsWith(`${probe.vmid}`)) ? 'done' : 'absent',
        );
      if (probe.kind === 'guest-restored' || probe.kind === 'guest-replaced')
        return sees(tasks.get(probe.vmid)?.isStopped || !tasks.has(probe.vmid) ? 'absent' : 'done');
      return sees(probe.kind === 'task-ended' ? 'already' : 'absent');
    },
  };
  const reader = {
    async nodes() {
      cutOffIf(site.isApiDown);
      const online = { ovh1: !site.isTargetLost, ovh2: site.isNodeBack, ovh3: true };
      return Object.entries(online).map(([name, isOnline]) => ({ name, online: isOnline }));
    },
    stillAnswers: async () => false,
    membership: async () => ({ quorate: true }),
    async storages() {
      cutOffIf(site.areStoragesUnread);
      const tank = { id: 'tank', type: 'lvmthin', content: ['rootdir'], active: true, shared: false, total: 100 * GIB };
      const fill = fillOfTank();
      return [{ ...tank, free: (100 - (story.reportsFrom === undefined ? fill : reported)) * GIB }];
    },
    async backupGuest(_node: string, volid: string) {
      cutOffIf(site.isBackupUnread);
      return { disks: [{ key: 'rootfs', held: true, size: (guestOf(Number(volid.slice(7))).writes ?? 0) * GIB }] };
    },
  };
  const nodeProgram = {
    reader: {
      has: () => false,
      hello: async () => cutOffIf(site.isSshDown),
      async dryRun({ verb }: NodeCall) {
        cutOffIf(site.isSshDown);
        if (verb === 'file.undo' ? site.isFileUsed : site.isAddressTaken)
          throw failed('it is in use', { kind: 'conflict' });
      },
    },
    writer: {
      async send({ args, verb }: NodeCall) {
        cutOffIf(site.isSshDown);
        note(`${verb.split('.')[1]}${'run' in args ? `:${args['run']}` : Reflect.get(args, 'vmid')}`);
        return {};
      },
      probe: async () => sees('absent'),
    },
  };
  const guestLookup = {
    findOutdatedInList: async () => [],
    lastStart: async () => undefined,
    find: async (place: object) => ({ ...place, status: 'stopped', settings: new Map() }),
  };
  const roomWatch = new RoomWatch();

  const runs = requests.map((plans, index) => {
    const plan =
      plans.length > 1
        ? { ...requestOf([]).plan, ...joinMembers(plans), risks: plans.flatMap(({ risks }) => risks) }
        : plans[0]!;
    const request = {
      ...requestOf([]),
      id: `r${index + 1}`,
      command: plan.command,
      plan,
      state: 'running',
      note: '',
      left: [] as string[],
    };
    const audit: NewAuditEntry[] = [];
    const rows = (story.rows ?? []).map((more, n) =>
      row(n, { name: plan.steps[n]?.name, startedAt: START, endedAt: START, ...more }),
    );
    const store = {
      ...{ steps: async () => rows, writeStep() {}, saveSetting() {}, setting: async () => undefined },
      ...{ unlock() {}, lock: async () => undefined, lockHolder: async () => undefined, requests: async () => [] },
      ...{ hasTask: async () => false, lostLocks: async () => [], stopAsked: async () => site.isCancelled },
      ...{ keptRecord: async () => undefined, keptRecords: async () => [], writeRecord: () => void records++ },
      audit: async (entries: NewAuditEntry[]) => audit.push(...entries),
      auditOf: async () => audit,
      changeRequestState: async (_id: string, _from: string[], state: string, fields: object) =>
        Object.assign(request, { state, ...fields }),
    };
    const side = {
      ...{ nameOf: String, async changed() {}, stepEnded() {}, lastCheck: async () => ({ go: true }) },
      whyNodeMayBeOn: async (_cluster: string, { node }: { node: string }) =>
        site.isNodeBack ? `${node} is back` : undefined,
    };
    const clusters = new Map([['off', { writer, guestLookup, reader: () => reader }]]);
    const onBroken = (error: unknown) => log.push(String(error));
    const parts = {
      store,
      side,
      clock,
      clusters,
      ssh: new Map([['off', nodeProgram]]),
      roomWatch,
      onBroken,
      onLocksFreed() {},
    };
    const run = new PlanRun(parts as never, request as never, new AbortController().signal, story.cutOff);
    return run.finish().then(() => request);
  });
  const ended = await runUntil(Promise.all(runs));
  const notes = ended.map((request) => [request.note, ...request.left].join('\n')).join('\n');
  return {
    log: log.join(' '),
    state: ended.map(({ state }) => state).join(' '),
    note: notes.trim(),
    fullest,
    records,
  };
}

export const upidOf = (vmid: number) => `UPID:ovh1:00000001:00000001:6AFD0000:vzrestore:${vmid}:bascule@pve!bot:`;
const vmidOfTask = (upid: string) => Number(/vzrestore:(\d+)/.exec(upid)?.[1]);

const LONGEST_STORY_MS = 3_600_000;

function steppingClock() {
  const clock = new JumpingClock();
  const timers = new Set<{ at: number; fire: () => void }>();
  const after = (ms: number, signal?: AbortSignal) =>
    new Promise<void>((fire) => {
      if (signal?.aborted) return fire();
      const timer = { at: clock.elapsedMs + ms, fire };
      timers.add(timer);
      signal?.addEventListener('abort', () => timers.delete(timer) && fire());
    });
  clock.wait = after;
  const realWait = vi.spyOn(systemClock, 'wait').mockImplementation(after);
  onTestFinished(() => realWait.mockRestore());
  async function runUntil<T>(work: Promise<T>): Promise<T> {
    const hasEnded = work.then(() => true);
    while (!(await Promise.race([hasEnded, setImmediate(false)]))) {
      const next = [...timers].reduce((first, timer) => (timer.at < first.at ? timer : first));
      if (next.at > LONGEST_STORY_MS) throw new Error('the run does not end');
      timers.delete(next);
      clock.elapsedMs = next.at;
      next.fire();
    }
    return work;
  }
  return { after, clock, runUntil };
}
