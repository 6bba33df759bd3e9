import type { WindowsIntent } from '../windows.ts';
import type { SizeKey } from './sizes.ts';

export type ResizeIntent = WindowsIntent & {
  readonly node: string;
  /** Plans of earlier versions do not say it. */
  readonly running?: boolean;
  /** A size is present only if it changes. Memory and swap are in MiB. */
  readonly cores?: number;
  readonly memory?: number;
  readonly swap?: number;
  /** The MiB that were asked for, where the VM gets more. */
  readonly roundedFrom?: number;
  /** A running VM gets these sizes only at its next start. */
  readonly waits: readonly SizeKey[];
  /** Key, volume id and new size of the disk that changes. */
  readonly disk?: string;
  readonly volume?: string;
  readonly bytes?: number;
  readonly smaller?: boolean;
  /** The disk had no limit before, or none that could be read. */
  readonly capped?: boolean;
};
