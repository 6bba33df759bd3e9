/** The roles of the config by name. */
export type RoleConfig = Readonly<Record<string, RoleEntry>>;

interface RoleEntry {
  /** The roles that a holder also has. */
  readonly includes?: readonly string[];
  readonly slackGroups?: readonly string[];
  readonly discordRoles?: readonly string[];
  /** No setting: it is noted when the site's policies are read, and only where it decides {@link hasOwnRequester}. */
  readonly isNamedByPolicy?: true;
}

/** Each built-in role includes these others. An operator is no requester, so rules for requesters do not bind them. */
export const BUILT_IN_ROLES: ReadonlyMap<string, readonly string[]> = new Map([
  ['viewer', []],
  ['requester', ['viewer']],
  ['operator', ['viewer']],
  ['admin', ['operator']],
]);

/**
 * Sites could use this name before the role was built in, and their role must gain nothing. An entry that only names
 * groups has no meaning of its own unless a policy gives it one, so it gives the built-in role to these groups.
 */
export function hasOwnRequester({ requester }: RoleConfig): boolean {
  if (!requester) return false;
  const { includes = [], slackGroups = [], discordRoles = [], isNamedByPolicy = false } = requester;
  return isNamedByPolicy || includes.length > 0 || slackGroups.length + discordRoles.length === 0;
}

/** Whether somebody asks for changes by virtue of the built-in role `requester`. `held` has their included roles too. */
export const isRequester = (held: readonly string[], roles: RoleConfig): boolean =>
  held.includes('requester') && !held.includes('operator') && !hasOwnRequester(roles);

/** Lists all roles and what each includes, the built-in ones first. To viewer, operator and admin, a config only adds. */
export function roleTable({ roles }: { readonly roles: RoleConfig }) {
  const table: Record<string, { readonly includes: readonly string[] }> = {};
  for (const [name, includes] of BUILT_IN_ROLES) table[name] = { includes };
  for (const [name, { includes = [] }] of Object.entries(roles)) {
    const builtIn = name === 'requester' && hasOwnRequester(roles) ? [] : (BUILT_IN_ROLES.get(name) ?? []);
    table[name] = { includes: [...new Set([...builtIn, ...includes])] };
  }
  return table;
}

/** Lists a role and all that include it, also by way of others. */
export function rolesGiving(role: string, config: { readonly roles: RoleConfig }): ReadonlySet<string> {
  const giving = new Set([role]);
  for (const given of giving)
    for (const [name, { includes }] of Object.entries(roleTable(config)))
      if (includes.includes(given)) giving.add(name);
  return giving;
}
