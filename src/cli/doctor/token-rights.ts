import { findLackingPrivileges, hasPrivilegesOnRequest } from '../../../adapters/proxmox/command-privileges.ts';
import { grantPrivilegeLine } from '../../../adapters/proxmox/missing-privileges.ts';
import { isBackupPrivilege } from '../../../adapters/proxmox/reading-token.ts';
import { commands } from '../../../handlers/index.ts';
import type { ClusterConfig } from '../../config/schema.ts';
import { withoutReplicationPrivileges, withPrivilegesOfSite } from '../../core/operations/privileges.ts';
import type { DoctorFinding } from '../../core/site/doctor-finding.ts';
import { failedFinding, okFinding } from './run-and-print.ts';

/** A privilege may be missing on purpose, so that is a warning, unless the token has none at all. */
export function privilegeFindings(
  name: string,
  { house, token }: ClusterConfig,
  permissions: ReadonlyMap<string, ReadonlySet<string>>,
  major: number,
  readonly: boolean,
  isAlone: boolean,
): DoctorFinding[] {
  const about = `${name}: token`;
  if (permissions.size === 0) return [failedFinding(about, 'it has no rights', 'run what bascule setup pve prints')];
  const ofSite = commands.map((command) => withPrivilegesOfSite(command, house.vm));
  const possible = isAlone ? ofSite.map(withoutReplicationPrivileges) : ofSite;
  const wanted = possible.filter(
    (command) => !hasPrivilegesOnRequest(command) && (command.risk === 'read' || !readonly),
  );
  // A reading token is meant to lack the rights that could delete backups.
  const missing = findLackingPrivileges(permissions, wanted, major, house.ct.replicateTo.length > 0).filter(
    ({ privilege }) => !readonly || !isBackupPrivilege(privilege),
  );
  if (missing.length === 0) return [okFinding(about, 'it has the rights that bascule init gives')];
  return missing.map(({ path, privilege, commands, without }) => {
    const says = `no ${privilege} on ${path}: ${commands.join(', ')} ${without ?? 'will fail or show less'}`;
    const remedy = grantPrivilegeLine(path, [privilege], token, permissions);
    if (without === undefined) return { about, state: 'warning', says, remedy };
    return { about, state: 'off', says, remedy, commands: commands.map((command) => `part of ${command}`) };
  });
}
