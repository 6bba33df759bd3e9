import { type Command, type RequiredPrivileges, shownCommandName } from '../../src/core/commands/command.ts';

/** Each command declares what it needs of Proxmox. The functions here add that up for a token. */
export type CommandWithPrivileges = Pick<Command, 'name' | 'shownAs' | 'privileges'>;

/** The privileges of such a command are given only when somebody asks for it by name. */
export const hasPrivilegesOnRequest = ({ privileges = [] }: CommandWithPrivileges): boolean =>
  privileges.some(({ onRequest }) => onRequest);

/** The result has one entry for each path on which these commands need privileges in that major version. */
export function privilegesForCommands(
  commands: readonly CommandWithPrivileges[],
  major: number,
  replicates = true,
): readonly RequiredPrivileges[] {
  const supportedMajor = major >= 9 ? 9 : 8;
  const paths = new Map<RequiredPrivileges['path'], Set<string>>();
  const needs = commands.flatMap((command) => command.privileges ?? []).filter(({ ifConfigured }) => !ifConfigured);
  for (const { path, privileges, only, replicated } of needs) {
    if (replicated && !replicates) continue;
    if (only !== undefined && only !== supportedMajor) continue;
    paths.set(path, new Set([...(paths.get(path) ?? []), ...privileges]));
  }
  return [...paths].sort().map(([path, privileges]) => ({ path, privileges: [...privileges].sort() }));
}

export interface LackingPrivilege {
  readonly path: RequiredPrivileges['path'];
  readonly privilege: string;
  /** These commands are refused without the privilege. The names are those that people read. */
  readonly commands: readonly string[];
  /** When it is set, the commands still work, and this says what they cannot do. */
  readonly without?: string;
}

/** This lists what a token lacks for these commands. `held` has its privileges by path, as `/access/permissions` does. */
export function findLackingPrivileges(
  held: ReadonlyMap<string, ReadonlySet<string>>,
  commands: readonly CommandWithPrivileges[],
  major: number,
  replicates = true,
): readonly LackingPrivilege[] {
  // A privilege counts when it is held from above or on something below: a token for some guests only is meant so.
  const isHeld = (path: string, privilege: string) =>
    [...held].some(
      ([at, names]) =>
        names.has(privilege) && (at === '/' || `${path}/`.startsWith(`${at}/`) || at.startsWith(`${path}/`)),
    );
  return privilegesForCommands(commands, major, replicates).flatMap(({ path, privileges }) =>
    privileges.filter((privilege) => !isHeld(path, privilege)).map((privilege) => describeLack(path, privilege)),
  );

  function describeLack(path: RequiredPrivileges['path'], privilege: string): LackingPrivilege {
    const isThisNeed = (need: RequiredPrivileges) => need.path === path && need.privileges.includes(privilege);
    const needing = commands.filter((command) => privilegesForCommands([command], major, replicates).some(isThisNeed));
    const needs = needing.flatMap(({ privileges = [] }) => privileges.filter(isThisNeed));
    const without = needs[0]?.without;
    const lack = { path, privilege, commands: needing.map(shownCommandName) };
    const allWorkWithout = without !== undefined && needs.every((need) => need.without === without);
    return allWorkWithout ? { ...lack, without } : lack;
  }
}
