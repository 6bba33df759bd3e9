import type { SizeKey } from './sizes.ts';

export type ResizeIntent = {
  readonly node: string;
  /** Plans of earlier versions do not say it. */
  readonly running?: boolean;
  /** Only those that change. Memory and swap are in MiB. */
  readonly cores?: number;
  readonly memory?: number;
  readonly swap?: number;
  /** The MiB that were asked for, where the VM gets more. */
  readonly roundedFrom?: number;
  /** What a running VM gets only at its next start. */
  readonly waits: readonly SizeKey[];
  /** Key, volume id and new size of the disk that changes. */
  readonly disk?: string;
  readonly volume?: string;
  readonly bytes?: number;
  readonly smaller?: boolean;
  /** It had no limit, or none that could be read. */
  readonly capped?: boolean;
};
