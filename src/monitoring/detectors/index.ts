import { inOneGo, type Stepwise } from '../../core/give-way.ts';
import type { Detector, DetectorWorld, MonitoringLimits, News, Observation } from '../../core/news.ts';
import { archiveRows } from './backups/archives.ts';
import { blankWorld, seeWorld, type WorldMemory } from './cluster-state.ts';
import { otherDetectors } from './detector-list.ts';
import { HA, quorumSaid, readCurrent } from './ha/answers.ts';
import { haDetector, nodesOf, troubleOf } from './ha/index.ts';
import type { HaMemory } from './ha/memory.ts';
import { quorumDetector } from './quorum.ts';
import { type GuestsMemory, guestsDetector } from './stopped-guests.ts';
import { systemAsks, systemReports } from './systems/index.ts';
import { isToldAsFull } from './systems/space/released.ts';
import { isToldAsOffline } from './systems/storage.ts';

/**
 * The watch: memory × observation → memory × news, with no clock and no wire. Memory is plain JSON and changes in place;
 * kept in the store it makes a restart neither repeat nor lose news.
 */

/** Raised when what is kept changes its shape; older memory is begun anew. */
const VERSION = 1;

export interface DetectorMemory {
  readonly version: typeof VERSION;
  readonly cluster: string;
  /** By node: whether it had quorum when it last said so. */
  readonly quorate: Record<string, boolean>;
  readonly world: WorldMemory;
  /** By the watcher's name. */
  readonly parts: Record<string, object>;
}

/** Every watcher, in the order they are told. */
const detectors: readonly Detector[] = [
  quorumDetector as unknown as Detector,
  haDetector as unknown as Detector,
  ...otherDetectors,
];

export const DEFAULT_LIMITS: MonitoringLimits = {
  storageFull: 0.9,
  diskFull: 0.9,
  hysteresis: 0.03,
  driveWorn: 10,
  ioStall: 30,
  backupTooOld: 26 * 3600,
  certificate: 14 * 86_400,
  blind: 120,
  replicationMisses: 3,
  replicationSeconds: 900,
  pace: { systems: 60, health: 900, slow: 86_400 },
  systems: { ignore: [], peers: {}, mustAnswer: {} },
  sites: [],
  withAgent: [],
};

export function blankMemory(cluster: string): DetectorMemory {
  return { version: VERSION, cluster, quorate: {}, world: blankWorld(), parts: {} };
}

/** Kept memory as it was read back; a blank one when it is of another version or not memory at all. */
export function readMemory(kept: unknown, cluster: string): DetectorMemory {
  const memory = kept as Partial<DetectorMemory> | null | undefined;
  if (typeof memory !== 'object' || memory === null || memory.version !== VERSION) return blankMemory(cluster);
  return { ...memory, world: { ...blankWorld(), ...memory.world } } as DetectorMemory;
}

export interface Watched {
  readonly memory: DetectorMemory;
  readonly news: readonly News[];
}

/** Told of a watcher that could not bear a step; where it returns, the others go on. */
type OnDefect = (error: unknown) => void;

const giveUp: OnDefect = (error) => {
  throw error;
};

/**
 * What one answer means. An answer through a node without quorum describes a frozen past (pve-ha-manager 5.2): only watchers
 * that ask for such answers (`frozen`) see it.
 */
export const watch = (...given: Parameters<typeof watching>): Watched => inOneGo(watching(...given));

export function* watching(
  memory: DetectorMemory,
  seen: Observation,
  limits = DEFAULT_LIMITS,
  onDefect = giveUp,
): Stepwise<Watched> {
  // Whole seconds, as Proxmox counts them.
  const observation = Number.isInteger(seen.at) ? seen : { ...seen, at: Math.floor(seen.at) };
  yield;
  // Watchers cannot give way, so long lists are read for them.
  if (seen.endpoint === HA) yield* readCurrent.inSteps(seen.data);
  else if (seen.endpoint.endsWith('/content?content=backup')) yield* archiveRows.inSteps(seen.data);
  const said = quorumSaid(observation);
  if (said !== undefined) memory.quorate[observation.via] = said;
  const frozen = memory.quorate[observation.via] === false;
  if (!frozen) yield* seeWorld(memory.world, observation);
  return yield* step(memory, limits, onDefect, wanting(observation.endpoint), (watcher, part, world) =>
    !frozen || watcher.frozen ? watcher.see(part, observation, world) : undefined,
  );
}

/** What it means that it is now `at`, epoch seconds. */
export const pass = (...given: Parameters<typeof passing>): Watched => inOneGo(passing(...given));

export function passing(
  memory: DetectorMemory,
  at: number,
  limits = DEFAULT_LIMITS,
  onDefect = giveUp,
): Stepwise<Watched> {
  return step(memory, limits, onDefect, timed, (watcher, part, world) => watcher.pass?.(part, Math.floor(at), world));
}

export const asks = (memory: DetectorMemory, at: number, limits = DEFAULT_LIMITS) =>
  systemAsks(memory.parts, { at: Math.floor(at), world: new World(memory, limits) });

const timed = detectors.filter((watcher) => watcher.pass);
const wanted = new Map<string, readonly Detector[]>();
/** Each task has endpoints of its own, so that there is no end of them. */
const MOST_ENDPOINTS = 10_000;

function wanting(endpoint: string): readonly Detector[] {
  if (wanted.size > MOST_ENDPOINTS) wanted.clear();
  if (!wanted.has(endpoint))
    wanted.set(
      endpoint,
      detectors.filter((watcher) => watcher.wants(endpoint)),
    );
  return wanted.get(endpoint)!;
}

type Told = (watcher: Detector, part: object, world: DetectorWorld) => ReturnType<Detector['see']> | undefined;

function* step(
  memory: DetectorMemory,
  limits: MonitoringLimits,
  onDefect: OnDefect,
  watchers: readonly Detector[],
  tell: Told,
): Stepwise<Watched> {
  const { parts } = memory;
  const world = new World(memory, limits);
  const news: News[] = [];
  for (const watcher of watchers) {
    yield;
    try {
      const told = tell(watcher, parts[watcher.name] ?? structuredClone(watcher.blank), world);
      if (!told) continue;
      parts[watcher.name] = told.memory;
      // News may hold parts of the memory, which goes on changing.
      for (const one of told.news) news.push(structuredClone(one));
    } catch (error) {
      onDefect(error);
    }
  }
  return { memory, news };
}

/** The tables of nodes are made when a watcher asks, after HA has had its turn. */
class World implements DetectorWorld {
  readonly cluster;
  readonly limits;
  readonly guests;
  readonly memory;
  readonly storages;
  readonly syncs;
  readonly #parts;

  constructor({ cluster, world, parts }: DetectorMemory, limits: MonitoringLimits) {
    this.cluster = cluster;
    this.limits = limits;
    this.guests = world.guests;
    this.memory = world.memory;
    this.storages = world.storages;
    this.syncs = world.syncs;
    this.#parts = parts;
  }

  get nodes() {
    return nodesOf(this.#ha);
  }

  get trouble() {
    return troubleOf(this.#ha);
  }

  get power() {
    return (this.#parts[guestsDetector.name] ?? guestsDetector.blank) as GuestsMemory;
  }

  get systems() {
    return systemReports(this.#parts);
  }

  storageAlert(id: string) {
    return { isFull: isToldAsFull(this.#parts, id), isOffline: isToldAsOffline(this.#parts, id) };
  }

  get #ha() {
    return (this.#parts[haDetector.name] ?? haDetector.blank) as HaMemory;
  }
}
