import type { NodeReader } from '../node-program/nodes.ts';
import type { ProgramVersions } from './version-cache.ts';

/** The first version of the node program that has each ability. `NodeReader` explains those that commands ask about. */
export function programAbilities(versions: Pick<ProgramVersions, 'isAtLeast'>) {
  const since = (version: string) => (node: string) => versions.isAtLeast(node, version);
  return {
    ofReader: {
      restrictsCopiesToRoot: since('1.3'),
      reportsNodeTies: since('1.3'),
      undoChecksFolders: since('1.5'),
      knowsStorages: since('1.5'),
      opensBindMounts: since('1.5'),
      takesAnySite: since('1.7'),
      opensAnyStorage: since('1.9'),
      switchesRebalancing: since('1.12'),
      leavesCopiesToOwners: since('1.18'),
      findsEveryReceive: since('1.18'),
    } satisfies Partial<NodeReader>,
    hashesEveryVersion: since('1.5'),
    checksUpgradeSafely: since('1.8'),
    looksAtHomesAndSshd: since('1.9'),
    foreseesNextBoot: since('1.10'),
  };
}

export type ProgramAbilities = ReturnType<typeof programAbilities>;
