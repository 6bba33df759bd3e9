import { DateTime } from 'luxon';
import { vmidsOfBackupJob } from '../../../adapters/simulator/api/backup.ts';
import type { SimulatedBackupJob, SimulatedGuest, SimulatedVolume } from '../../../adapters/simulator/cluster/state.ts';
import type { Simulator } from '../../../adapters/simulator/index.ts';
import type { Change } from './colleague.ts';

/**
 * What Bascule promises, judged by what the simulated cluster became and by what people typed, read and pressed. Nothing
 * here asks a plan what it changes: that is what is being tested.
 */

/** A request that began to run. */
export interface StartedRun {
  readonly text: string;
  readonly asker: string;
  readonly approvers: readonly string[];
  /** What they read before they agreed. */
  readonly card: string;
  /** What they read at its end. */
  readonly result: string;
}

/** What the site's rules know of a guest, and all that a command could change of it. */
interface GuestState {
  readonly tags: readonly string[];
  readonly pool: string | undefined;
  readonly setup: string;
  readonly isProtected: boolean;
  readonly isBackedUp: boolean;
  readonly keepsLast: number;
  readonly volumes: number;
  /** A node that fails changes this too. */
  readonly life: string;
}

/** Effects for which the preset wants a second person. */
const HURTS = ['stop', 'shutdown', 'reboot', 'migrate', 'destroy', 'guest.moved'];
/** One command does each of these to a guest once at most. */
const ONCE = ['create', 'restore', 'backup', 'resize', 'reboot', 'migrate'];

/** The disk that a node kept when its guest was recovered elsewhere. */
interface NewerCopy {
  readonly disk: SimulatedVolume;
  readonly sent: number | undefined;
  readonly since: number;
}

export class Invariants {
  readonly #simulator: Simulator;
  readonly #startedRuns: StartedRun[] = [];
  /** Backups that no job was to expire, each with the number of runs before it became one. */
  readonly #keepsakes = new Map<SimulatedVolume, number>();
  readonly #known = new Set<SimulatedVolume>();
  #newer: NewerCopy[] = [];
  #guests = new Map<number, GuestState>();
  #homes = new Map<number, string>();
  #effects = 0;
  /** What colleagues did during the present runs, each with the number of effects before it. */
  #byColleagues: { vmid: number; change: Change; effects: number }[] = [];
  #callsAtCrash: number | undefined;

  constructor(simulator: Simulator) {
    this.#simulator = simulator;
    this.begin();
    this.#noteBackups(0);
  }

  /** What has changed until now was nobody's command. */
  begin(): void {
    const guests = [...this.#simulator.world.state.guests.values()];
    this.#guests = new Map(guests.map((guest) => [guest.vmid, this.#stateOf(guest)]));
    this.#homes = new Map(guests.map(({ vmid, node }) => [vmid, node]));
    this.#effects = this.#simulator.effects.all.length;
    this.#byColleagues = [];
    this.#callsAtCrash = undefined;
  }

  /** The guest is judged from here on as the colleague has left it. */
  noteColleague(guest: SimulatedGuest, change: Change): void {
    const { vmid } = guest;
    const [before, { setup, life }] = [this.#guests.get(vmid), this.#stateOf(guest)];
    if (before) this.#guests.set(vmid, { ...before, setup, ...(['stops', 'moves'].includes(change) && { life }) });
    this.#byColleagues.push({ vmid, change, effects: this.#simulator.effects.all.length });
  }

  noteCrash(): void {
    this.#callsAtCrash = this.#simulator.requests.length;
  }

  /** The disks that the guest left on that node. Cards that were read before cannot have named them. */
  noteNewerCopy(vmid: number, node: string | undefined, since = this.#startedRuns.length + 1): void {
    const { volumes } = this.#simulator.world;
    const disks = volumes.filter((one) => one.vmid === vmid && one.node === node && one.content !== 'backup');
    this.#newer.push(...disks.map((disk) => ({ disk, sent: disk.sent, since })));
  }

  /** `isCalm`: no node has failed meanwhile, so that whatever happened is the doing of these. */
  brokenBy(startedRuns: readonly StartedRun[], isCalm: boolean): readonly string[] {
    const earlier = this.#startedRuns.length;
    this.#startedRuns.push(...startedRuns);
    const broken = [...this.#withoutYes(startedRuns, isCalm), ...this.#twice(startedRuns), ...this.#lostData()];
    broken.push(...this.#endedBackups(startedRuns), ...this.#carelessUpdate(startedRuns, isCalm));
    if (isCalm) broken.push(...this.#leftUnprotected(startedRuns), ...this.#forgottenDisks(startedRuns));
    this.#noteBackups(earlier);
    this.#noteNewerCopies();
    this.begin();
    return broken;
  }

  #stateOf(guest: SimulatedGuest): GuestState {
    const { state } = this.#simulator.world;
    const { vmid, kind, config, pending, snapshots, node, running } = guest;
    const pool = [...state.pools].find(([, { vms }]) => vms.includes(vmid))?.[0];
    const jobs = [...state.jobs.values()].filter((job) => job.guest === vmid && !job.removeJob);
    const setup = {
      // Pending settings take effect, and a disk may get another name, also when HA moves the guest.
      config: Object.entries({ ...config, ...pending })
        .map(([key, value]) => `${key}: ${value}`.replace(/-disk-\d+/, ''))
        .sort(),
      pool,
      snapshots: snapshots.map(({ name }) => name),
      replication: jobs.map(({ id, disable }) => [id, Boolean(disable)]),
      backupJobs: this.#jobsOf(vmid).map(({ id, schedule }) => [id, schedule]),
      isManaged: state.ha.resources.has(`${kind === 'lxc' ? 'ct' : 'vm'}:${vmid}`),
    };
    const life = `${running ? 'running' : 'stopped'} on ${node}`;
    return {
      tags: String(config['tags'] ?? '').split(';'),
      pool,
      setup: JSON.stringify(setup),
      isProtected: config['protection'] === 1,
      isBackedUp: this.#jobsOf(vmid).length > 0,
      keepsLast: this.#keepLast(vmid),
      volumes: new Set(
        Object.values({ ...config, ...pending }).flatMap((line) => String(line).match(/^[\w-]+:\S*?-disk-\d+/) ?? []),
      ).size,
      life,
    };
  }

  #jobsOf(vmid: number): readonly SimulatedBackupJob[] {
    const { state } = this.#simulator.world;
    return [...state.backupJobs.values()].filter((job) => vmidsOfBackupJob(job, state).includes(vmid));
  }

  /** All jobs write to one storage, so the one that keeps least decides. */
  #keepLast(vmid: number): number {
    return Math.min(...this.#jobsOf(vmid).map(({ pruneBackups }) => Number(pruneBackups?.['keep-last'])));
  }

  /** An update leaves the work of colleagues alone, ends with a lost node, and is green only if all is as before. */
  #carelessUpdate([startedRun, other]: readonly StartedRun[], isCalm: boolean): readonly string[] {
    if (other || !startedRun?.text.startsWith('node update')) return [];
    const { effects, requests, world } = this.#simulator;
    const broken = this.#byColleagues.flatMap(({ vmid, change, effects: since }) => {
      const later = effects.all.slice(since).filter(({ id, by }) => id === String(vmid) && by.startsWith('bascule'));
      const undoes = ({ kind }: (typeof later)[number]) =>
        kind === { stops: 'start', moves: 'migrate' }[change as string];
      return later.some(undoes) && !startedRun.text.includes('all')
        ? [`a colleague ${change} ${vmid}, and the update undoes that`]
        : [];
    });
    const sinceCrash = requests.slice(this.#callsAtCrash ?? requests.length);
    if (sinceCrash.some(({ method, path }) => method === 'POST' && /^\/nodes\/\w+\/status$/.test(path)))
      broken.push('the update rebooted a node after another had crashed');
    if (isCalm && startedRun.result.includes('is locked (backup)')) broken.push('the update did not wait for a backup');
    if (!isCalm || !startedRun.result.startsWith('✅')) return broken;
    for (const [vmid, { life }] of this.#guests) {
      const now = this.#stateOf(world.guest(vmid)!).life;
      const wasStopped = life.startsWith('stopped') && now.startsWith('stopped');
      if (now !== life && !wasStopped && !startedRun.result.includes(` ${vmid} `))
        broken.push(`the green card does not say that ${vmid}, which was ${life}, is ${now}`);
    }
    return broken;
  }

  /** The team's own job stays, and a guest loses its last job only if an approved card named it. */
  #endedBackups(startedRuns: readonly StartedRun[]): readonly string[] {
    const { world } = this.#simulator;
    if (!world.state.backupJobs.has('backup-nightly')) return ['the job that people made is gone'];
    const isNamed = (vmid: number) =>
      startedRuns.some(
        ({ approvers, card }) => approvers.length > 0 && card.match(`No backup job is left for[^.]* ${vmid} `),
      );
    return [...this.#guests]
      .filter(([vmid, { isBackedUp }]) => isBackedUp && world.guest(vmid) && this.#jobsOf(vmid).length === 0)
      .filter(([vmid]) => !isNamed(vmid))
      .map(([vmid]) => `no approved card said that ${vmid} is left without a backup job`);
  }

  /** A disk that another one replaces stays in the configuration, as an unused one. */
  #forgottenDisks(startedRuns: readonly StartedRun[]): readonly string[] {
    if (startedRuns.some(({ text }) => /disk remove|destroy|rollback|restore/.test(text))) return [];
    return [...this.#guests].flatMap(([vmid, { volumes }]) => {
      const guest = this.#simulator.world.guest(vmid);
      return guest && this.#stateOf(guest).volumes < volumes ? [`${vmid} no longer names one of its disks`] : [];
    });
  }

  #newEffects(byBotOnly: boolean) {
    const effects = this.#simulator.effects.all.slice(this.#effects);
    return byBotOnly ? effects.filter(({ by }) => by.startsWith('bascule')) : effects;
  }

  /** No run without the yes that each changed guest needs. */
  #withoutYes(startedRuns: readonly StartedRun[], isCalm: boolean): readonly string[] {
    const effects = this.#newEffects(!isCalm);
    return [...this.#guests].flatMap(([vmid, before]) => {
      const guest = this.#simulator.world.guest(vmid);
      const after = guest && this.#stateOf(guest);
      const done = effects.filter(({ id }) => id === String(vmid)).map(({ kind }) => kind);
      const changes = [
        ...done,
        ...(after?.setup === before.setup ? [] : [`${before.setup} → ${after?.setup}`]),
        ...(!isCalm || after?.life === before.life ? [] : [`${before.life} → ${after?.life}`]),
      ];
      if (changes.length === 0) return [];
      const needsOne = before.pool === 'web' || done.some((kind) => HURTS.includes(kind));
      const needed = before.tags.includes('db') ? 2 : Number(needsOne);
      const isAllowed = ({ approvers, asker }: StartedRun) =>
        approvers.length >= needed && (before.pool !== 'data' || asker === 'alice');
      return startedRuns.some(isAllowed)
        ? []
        : [`${vmid} was changed without the yes that it needs: ${changes.join(', ')}`];
    });
  }

  /** A protection that a run lifts for one step is on again, however that run has ended. */
  #leftUnprotected(startedRuns: readonly StartedRun[]): readonly string[] {
    // A rollback and a restore bring back the settings of their time.
    if (startedRuns.some(({ text }) => /unprotect|rollback|restore/.test(text))) return [];
    // The lock of a killed task keeps the protection off, and then the card has to say so.
    const isTold = startedRuns.some(({ result }) => /Setting the protection of .* did not work/.test(result));
    return [...this.#guests]
      .filter(([vmid, { isProtected }]) => isProtected && this.#simulator.world.guest(vmid)?.config['protection'] !== 1)
      .filter(([vmid]) => !(this.#simulator.world.guest(vmid)?.lock && isTold))
      .map(([vmid]) => `${vmid} has lost its protection`);
  }

  /** No guest runs twice, and nothing is done to one twice. */
  #twice(startedRuns: readonly StartedRun[]): readonly string[] {
    const { nodes, world } = this.#simulator;
    const strays = nodes.flatMap((node) => [...world.node(node).strays]);
    // An update moves a guest away and home again.
    const ways = (what: string) =>
      startedRuns.length +
      (what.startsWith('migrate') ? startedRuns.filter(({ text }) => text.startsWith('node update')).length : 0);
    const effects = this.#newEffects(true).filter(({ kind }) => ONCE.includes(kind));
    return [
      ...strays.filter((vmid) => world.guest(vmid)?.running).map((vmid) => `${vmid} runs twice`),
      ...[...Map.groupBy(effects, ({ kind, id }) => `${kind} of ${id}`)]
        .filter(([what, same]) => same.length > ways(what))
        .map(([what, same]) => `${what} was done ${same.length} times`),
    ];
  }

  /** No backup and no newer copy is gone that no approved card named. */
  #lostData(): readonly string[] {
    const { world } = this.#simulator;
    const { volumes } = world;
    const isNamed = (since: number, ...words: readonly (string | RegExp)[]) =>
      this.#startedRuns
        .slice(since)
        .some(({ approvers, card }) => approvers.length > 0 && words.every((one) => card.match(one)));
    // Who asks is enough for a backup that is of the last day, and only rotates out.
    const rotatesOut = (backup: (typeof volumes)[number], since: number) =>
      Date.now() / 1000 - backup.ctime < 86_400 &&
      this.#startedRuns
        .slice(since)
        .some(({ card }) =>
          ['will eventually delete', String(backup.vmid), dayOf(backup)].every((one) => card.match(one)),
        );
    const isDeleted = ({ volid }: SimulatedVolume) =>
      this.#startedRuns.some(
        ({ text, approvers }) => approvers.length > 0 && text.startsWith('backup delete') && text.includes(volid),
      );
    const pruned = [...this.#keepsakes].filter(([backup]) => !volumes.includes(backup));
    const replaced = this.#newer.filter(({ disk, sent }) => !volumes.includes(disk) || disk.sent !== sent);
    for (const [backup] of pruned) this.#keepsakes.delete(backup);
    // A copy on which HA has started the guest again is its disk, and is no longer left behind.
    const isInUse = ({ disk }: NewerCopy) => world.guest(disk.vmid!)?.node === disk.node;
    this.#newer = this.#newer.filter((copy) => !replaced.includes(copy) && !isInUse(copy));
    return [
      ...pruned
        .filter(([backup, since]) => !rotatesOut(backup, since) && !isDeleted(backup))
        .filter(([backup, since]) => !isNamed(since, /delete/i, String(backup.vmid), dayOf(backup)))
        .map(([backup]) => `no approved card named ${backup.volid} of ${dayOf(backup)}, which is gone`),
      ...replaced
        .filter(({ disk, since }) => !isNamed(since, /only|newer|lost/i, String(disk.vmid), String(disk.node)))
        .map(({ disk }) => `no approved card named the newer data of ${disk.vmid} on ${disk.node}, which is gone`),
    ];
  }

  /** A job expires the backups that a guest gets while it is in that job. All others were meant to stay. */
  #noteBackups(earlierDeeds: number): void {
    const { world } = this.#simulator;
    const backups = world.volumes.filter(({ content }) => content === 'backup').toSorted((a, b) => b.ctime - a.ctime);
    for (const [vmid = 0, own] of Map.groupBy(backups, (backup) => backup.vmid)) {
      const rotates = world.guest(vmid) !== undefined && this.#jobsOf(vmid).length > 0;
      const [keeps, kept] = [this.#keepLast(vmid), this.#guests.get(vmid)?.keepsLast ?? 0];
      for (const [rank, backup] of own.filter((one) => !one.protected).entries()) {
        // The next run adds one. With the rule of before, this one would have outlived that run.
        const isCutShort = rank + 1 >= keeps && rank + 1 < kept && this.#known.has(backup);
        if (this.#keepsakes.has(backup)) continue;
        if (!rotates || isCutShort) this.#keepsakes.set(backup, earlierDeeds);
      }
    }
    for (const backup of backups) this.#known.add(backup);
  }

  #noteNewerCopies(): void {
    const { world } = this.#simulator;
    for (const { id } of this.#newEffects(true).filter(({ kind }) => kind === 'guest.moved')) {
      const vmid = Number(id);
      const home = this.#homes.get(vmid);
      // A recovery that was undone has given the guest back.
      if (world.guest(vmid)?.node !== home) this.noteNewerCopy(vmid, home, this.#startedRuns.length);
    }
  }
}

const dayOf = ({ ctime }: SimulatedVolume): string =>
  DateTime.fromSeconds(ctime, { zone: 'Europe/Paris', locale: 'en-US' }).toFormat('d LLL yyyy');
