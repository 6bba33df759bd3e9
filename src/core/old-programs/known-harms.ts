import { isVersionBefore } from './version.ts';

/** Each of these harms ends with that version of the node program. */
const HARMS = [
  ['1.16', 'It can make the thaw of a VM fail, which leaves that VM frozen'],
  ['1.18', 'It can miss an unfinished ZFS receive, which can roll back the disk of a recovered guest'],
] as const;

export const knownHarms = (version: string): string[] =>
  HARMS.filter(([fixedIn]) => isVersionBefore(version, fixedIn)).map(([, says]) => says);
