import type { SimulatedPveVersion } from '../../../adapters/simulator/cluster/types.ts';
import { DEFAULT_PVE } from '../../../adapters/simulator/cluster/versions.ts';

/** `npm run test:all` goes through every case of a sweep. CI and the other scripts take a sample. */
export const IS_FULL_RUN = process.env['BASCULE_ALL'] === '1';

/** Made-up inputs grow from the same seed in every run unless one is named, so that a commit either passes or fails. */
export const SEED = Number(process.env['BASCULE_SEED'] ?? 20_261_217);

/** Returns how many of a sweep's made-up cases this run tries: all of them, or a tenth. */
export const sweepSize = (all: number): number => (IS_FULL_RUN ? all : Math.ceil(all / 10));

/** `npm run test:all` has this seed, unless another is named. */
const FIXED_SEED = 354_772_885;
const playsAllStories = SEED !== FIXED_SEED || process.env['BASCULE_STORIES'] === 'all';

/**
 * Returns how many random stories this run plays beside the chosen ones. Those of the fixed seed are the same each time
 * and take most of the run, so only a release plays them all.
 */
export function storyCount(all: number, inSample = 0): number {
  if (!IS_FULL_RUN) return inSample;
  return playsAllStories ? all : Math.ceil(all / 10);
}

/**
 * Yields the numbers of the journal writes at which a bot is killed, until the caller stops. A sample takes every seventh:
 * a step has two writes, so it meets both kinds. Kills before and after a write take different ones.
 */
export function* killPoints(when: string): Generator<number> {
  const stride = IS_FULL_RUN ? 1 : 7;
  const first = IS_FULL_RUN || when === 'after' ? 1 : 2;
  for (let write = first; ; write += stride) yield write;
}

/** Returns all cases of a matrix, or in a sample every nth of them. The seed decides with which one that begins. */
export const everyNth = <T>(n: number, cases: readonly T[]): readonly T[] =>
  IS_FULL_RUN ? cases : cases.filter((_, index) => index % n === SEED % Math.min(n, cases.length));

/** Long stories run on these versions of Proxmox VE. A test of what differs between the two names both itself. */
export const PVE_VERSIONS: readonly SimulatedPveVersion[] = IS_FULL_RUN ? ['8.4', DEFAULT_PVE] : [DEFAULT_PVE];

/** For tests that tell guests apart. Before 9.3, a guest is known only by its MAC address or name. */
export const PVE_WITH_AND_WITHOUT_UIDS = ['9.2', DEFAULT_PVE] as const;
