import { existsSync, mkdirSync, readFileSync, writeFileSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { expect, onTestFinished } from 'vitest';
import { Fleet } from '../../../adapters/simulator/fleet/index.ts';
import { type InstallationSpec, installationWorld, siteGuest } from '../../../adapters/simulator/fleet/spare.ts';
import { DEFAULT_PVE, type ManualClock, type Simulator, startSimulator } from '../../../adapters/simulator/index.ts';
import { nodeProgramSha256 } from '../../../adapters/ssh/agent/program.ts';
import { DAY, HOUR, toSeconds } from '../../../src/core/basics/time-units.ts';
import type { RequestRecord } from '../../../src/core/plans/request.ts';
import type { SlackMessage } from '../platforms/slack.ts';
import { startBackupServer } from './backup-server.ts';
import { PEOPLE } from './bot-world.ts';
import { openWorldOnFleet, type SiteWorldOptions } from './fleet-world.ts';
import { clientOf } from './simulator-client.ts';
import { isWaitingNote, labels, somebody } from './somebody.ts';

/**
 * The whole bot on installations that share a Backup Server, in a time that passes only when the test says so. By
 * default `prod` is the single host virt1 with three guests, and `spare` the empty host virt2. The story begins at
 * 09:00, when every guest has the backup of last night. Alice and Nina are admins, and Oscar is an operator.
 */

export { backupServerStorage, siteGuest } from '../../../adapters/simulator/fleet/spare.ts';

export const HOST: InstallationSpec = {
  nodes: ['virt1'],
  guests: [siteGuest(100, 'dns'), siteGuest(101, 'wiki'), siteGuest(102, 'frontal', { kind: 'qemu' })],
};
export const SPARE_HOST: InstallationSpec = { nodes: ['virt2'], firstAddress: 15, job: false };
export const THREE_NODES: InstallationSpec = { ...HOST, cluster: 'prod', nodes: ['virt1', 'virt1b', 'virt1c'] };

interface SpareWorldOptions extends Partial<SiteWorldOptions> {
  /** These replace `prod` and `spare`, or add to them. */
  readonly sites?: Readonly<Record<string, InstallationSpec>>;
  readonly pve?: '8.4' | '9.2' | '9.3';
  /** What has happened before the bot starts for the first time. */
  readonly before?: (world: Omit<SpareWorld, 'bot' | 'store'>) => unknown;
}

/** The bot's answer as it stands now, and its request if it is a plan. */
export interface Answered {
  readonly text: string;
  readonly buttons: readonly string[];
  readonly message: SlackMessage;
  readonly request: RequestRecord | undefined;
}

type Person = 'alice' | 'nina' | 'oscar';
export type SpareWorld = Awaited<ReturnType<typeof assembleSpareWorld>>;

/** The world closes when the test ends. The backups of last night hold the note "night", and the containers "morning". */
export async function openSpareWorld(options: SpareWorldOptions = {}): Promise<SpareWorld> {
  const world = await assembleSpareWorld(options);
  const threeOClock = Math.floor(toSeconds(world.now()) / DAY) * DAY + 3 * HOUR;
  for (const [index, [name, simulator]] of [...world.fleet.simulators].entries()) {
    const containers = [...simulator.world.state.guests.values()].filter(({ kind }) => kind === 'lxc');
    for (const { vmid } of containers) world.writeNote(name, vmid, 'night');
    simulator.backups.addRunOfEachJob(threeOClock + index);
    for (const { vmid } of containers) world.writeNote(name, vmid, 'morning');
  }
  await options.before?.(world);
  await world.startBot();
  await world.passes(3);
  return world;
}

async function startSites(clock: ManualClock, { sites, pve = DEFAULT_PVE }: SpareWorldOptions): Promise<Fleet> {
  const backupServer = await startBackupServer({ clock });
  const simulators = new Map<string, Simulator>();
  const ssh = { programSha256: nodeProgramSha256() };
  for (const [name, spec] of Object.entries({ prod: HOST, spare: SPARE_HOST, ...sites })) {
    const world = installationWorld(spec, pve);
    const simulator = await startSimulator({ pve, speed: 1, taskMs: 8000, clock, ssh, world });
    for (const { id, type } of world.storages) if (type === 'pbs') backupServer.serve(simulator.world, id);
    simulators.set(name, simulator);
  }
  return new Fleet({ simulators, backupServer, clock, isTidy: true });
}

async function assembleSpareWorld(options: SpareWorldOptions) {
  const roles = { alice: 'admin', nina: 'admin', oscar: 'operator' } as const;
  const people = Object.entries(roles).map(([name, role]) => [
    name,
    { slack: PEOPLE[name as Person].slack, roles: [role] },
  ]);
  const base = await openWorldOnFleet((clock) => startSites(clock, options), {
    at: '2027-01-12T09:00',
    automations: [],
    ...options,
    config: { pbs: {}, people: Object.fromEntries(people), ...options.config },
  });
  const { fleet, slack, logged, passes } = base;
  const clients = new Map([...fleet.simulators].map(([name, simulator]) => [name, clientOf(simulator)]));
  onTestFinished(async () => {
    await Promise.all([...clients.values()].map((client) => client.hangUp()));
    await base.close();
  });
  const person = (name: Person) => somebody(slack, PEOPLE[name].slack, name, logged);
  const guest = (cluster: string, vmid: number) => fleet.cluster(cluster).world.guest(vmid);
  const notePath = (cluster: string, vmid: number) => join(fleet.cluster(cluster).files(vmid), 'srv/note.txt');
  const describe = (message: SlackMessage, request: RequestRecord | undefined): Answered => ({
    text: slack.visibleText(message),
    buttons: labels(message),
    message,
    request,
  });

  async function answerTo(act: () => Promise<unknown>): Promise<Answered> {
    await base.bot.outbox.settled();
    const messages = () => slack.world.messages;
    const old = new Set(messages());
    const oldIds = (await base.store.requests({ limit: 200 })).map(({ id }) => id);
    await act();
    const find = () => messages().find((one) => !old.has(one) && !isWaitingNote(slack.visibleText(one)));
    await expect.poll(find, { interval: 10 }).toBeDefined();
    await base.bot.outbox.settled();
    const request = (await base.store.requests({ limit: 200 })).find(({ id }) => !oldIds.includes(id));
    return describe(find()!, request);
  }

  /** Calls a cluster's API as root, as its web interface does, and lets time pass until the task has ended. */
  async function asRoot(cluster: string, method: string, path: string, params?: Record<string, string | number>) {
    const { simulator, call } = clients.get(cluster)!;
    const { status, reason, data } = await call(method, path, params, { token: 'root@pam!root' });
    expect(status, reason).toBe(200);
    const task = simulator.tasks.find(String(data));
    while (task?.status === 'running') await base.clustersLive(2000);
    return task?.exitstatus;
  }

  const power = (cluster: string, vmid: number, verb: 'start' | 'shutdown' | 'stop') => {
    const { node, kind } = guest(cluster, vmid)!;
    return asRoot(cluster, 'POST', `/nodes/${node}/${kind}/${vmid}/status/${verb}`);
  };

  /** Confirms or approves a plan, without letting time pass. */
  async function approves({ message, request }: Answered): Promise<void> {
    if (!request) throw new Error(`this is no plan:\n${slack.visibleText(message)}`);
    const isWaiting = async () => (await base.store.request(request.id))?.state === 'waiting';
    while (await isWaiting()) {
      const before = slack.visibleText(message);
      const label = labels(message).find((one) => /^(Confirm|Run it|Approve)/.test(one));
      if (!label) throw new Error(`nobody can approve this:\n${before}`);
      const who = person(label.startsWith('Approve') ? 'nina' : 'alice');
      const typed = /by typing (.+?)(?: before|[.,]? ?$|\. )/m.exec(before)?.[1] ?? '';
      await (label.endsWith('…') ? who.types(label, typed) : who.clicks(label, message));
      await expect.poll(() => slack.visibleText(message), { interval: 10 }).not.toBe(before);
      await base.bot.outbox.settled();
    }
  }

  /** Lets time pass until the request has ended, and returns its card. */
  async function finishes({ message, request }: Answered): Promise<Answered> {
    const stateLater = async () => {
      await passes(0.25, 0.25);
      return (await base.store.request(request!.id))?.state;
    };
    await expect.poll(stateLater, { interval: 20, timeout: 120_000 }).not.toMatch(/approved|running|undoing/);
    await base.bot.runner.settled();
    await base.bot.outbox.settled();
    return describe(message, await base.store.request(request!.id));
  }

  const types = (line: string, who: Person = 'alice') => answerTo(() => person(who).says(line));
  return Object.assign(base, {
    prod: fleet.cluster('prod'),
    spare: fleet.cluster('spare'),
    person,
    guest,
    asRoot,
    power,
    types,
    /** Presses the newest button with this label. */
    presses: (label: string, who: Person = 'alice') => answerTo(() => person(who).clicks(label)),
    approves,
    finishes,
    /** Types a change, or takes its plan, approves it, and returns its result. */
    async carriesOut(lineOrPlan: string | Answered): Promise<Answered> {
      const plan = typeof lineOrPlan === 'string' ? await types(lineOrPlan) : lineOrPlan;
      await approves(plan);
      return finishes(plan);
    },
    /** All its nodes lose their power, and so many minutes pass. */
    async dies(cluster: string, minutes = 6): Promise<void> {
      for (const node of fleet.cluster(cluster).nodes) await fleet.cluster(cluster).unplug(node, 'reset');
      await passes(minutes);
    },
    async boots(cluster: string, minutes = 2): Promise<void> {
      for (const node of fleet.cluster(cluster).nodes) await fleet.cluster(cluster).plug(node);
      await passes(minutes, 0.5);
    },
    /** Root restores the newest backup under its own number, on the first node. */
    async restoresInProxmox(cluster: string, vmid: number, { start = true, storage = 'local-zfs' } = {}) {
      const { nodes, backups } = fleet.cluster(cluster);
      const { volid, format } = backups.of(vmid).at(-1)!;
      const source: Record<string, string | number> =
        format === 'pbs-ct' ? { restore: 1, ostemplate: volid } : { archive: volid };
      const path = `/nodes/${nodes[0]}/${format === 'pbs-ct' ? 'lxc' : 'qemu'}`;
      expect(await asRoot(cluster, 'POST', path, { vmid, storage, ...source })).toMatch(/^(OK|WARN)/);
      if (start) await power(cluster, vmid, 'start');
    },
    /** A container's data is one note, which backups and restores carry along. */
    writeNote(cluster: string, vmid: number, text: string): void {
      mkdirSync(dirname(notePath(cluster, vmid)), { recursive: true });
      writeFileSync(notePath(cluster, vmid), text);
    },
    readNote: (cluster: string, vmid: number): string | undefined =>
      guest(cluster, vmid) && existsSync(notePath(cluster, vmid))
        ? readFileSync(notePath(cluster, vmid), 'utf8')
        : undefined,
  });
}
