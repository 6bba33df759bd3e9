import type { Log } from '../src/core/log.ts';
import type { PolicyJudge } from '../src/core/people/policy.ts';
import { hasOwnRequester, type RoleConfig } from '../src/core/people/roles.ts';
import type { DoctorFinding } from '../src/core/site/doctor-finding.ts';
import { countOf } from '../src/core/text/format.ts';
import { mentionsOf } from './inspect.ts';
import { CedarJudge } from './judge.ts';
import { lint, type PolicyRemark } from './lint.ts';
import {
  type LoadedPolicies,
  type Policy,
  readPolicies,
  shippedPolicyFiles,
  sitePolicyFiles,
  skippedSiteFiles,
} from './read.ts';
import { expandRoles } from './roles.ts';
import { allPolicyActions, buildPolicySchema, type PolicyAction } from './schema.ts';
import { readPreparsedPolicies } from './shipped.ts';
import { type ConfiguredNames, remarksOnUnknownNames } from './unknown-names.ts';

export { expandRoles } from './roles.ts';
export { BUILT_IN_ACTIONS, type PolicyAction } from './schema.ts';
export type { ConfiguredNames } from './unknown-names.ts';

export interface PolicyOptions {
  readonly preset: 'team' | 'strict' | 'solo' | 'lead';
  /** The configured roles; the built-in ones are there in any case. */
  readonly roles: RoleConfig;
  readonly actions: readonly PolicyAction[];
  /** The folder with the site's own `*.cedar` files. */
  readonly siteDir?: string;
}

/**
 * Loads and checks the policies. Throws Failed bad-input with `file:line` and the validator's words when one does
 * not parse or does not fit the roles and actions that exist. A misspelt effect or danger is valid Cedar, so
 * it only gets a warning in the log.
 */
export function loadPolicies(options: PolicyOptions, log?: Pick<Log, 'warn'>): PolicyJudge {
  const loaded = load(options);
  for (const { file, line, id, json } of loaded.policies) {
    if (!loaded.siteFiles.includes(file)) continue;
    for (const says of remarksOnUnknownNames(json, {})) log?.warn({ file, line }, `the policy ${id} ${says}`);
  }
  return new CedarJudge(loaded);
}

/** Remarks on the site's own policies that are valid but probably not meant. Throws like {@link loadPolicies}. */
export function lintPolicies(options: PolicyOptions, configuredNames: ConfiguredNames = {}): readonly PolicyRemark[] {
  return lint(load(options), configuredNames);
}

/** Says how many rules were read from where, and which files were not. Throws like {@link loadPolicies}. */
export function describePolicySources(options: PolicyOptions): { sources: string; skipped: DoctorFinding[] } {
  const { preset, siteDir } = options;
  const { policies, siteFiles } = load(options);
  const ownCount = policies.filter(({ file }) => siteFiles.includes(file)).length;
  const shipped = `preset ${preset} with ${countOf(policies.length - ownCount, 'rule')}`;
  if (siteDir === undefined) return { sources: shipped, skipped: [] };
  const own = `${countOf(ownCount, 'rule')} from ${siteDir}`;
  const [sources, names] = [`${shipped}, and ${own}`, skippedSiteFiles(siteDir)];
  if (names.length === 0) return { sources, skipped: [] };
  // A README or the tests of the rules may well be there.
  const state = names.every((name) => /^readme|\.(md|ya?ml)$/i.test(name)) ? 'ok' : 'warning';
  const says = `Skipped ${names.join(', ')}, and read ${own}. Only *.cedar files directly in that folder count`;
  return { sources, skipped: [{ about: 'policies', state, says, remedy: 'rename or move any that holds rules' }] };
}

/** A site's own policies apply on top of every preset, also `solo`. They can require more approvals, but never fewer. */
function load(options: PolicyOptions): LoadedPolicies {
  const actions = allPolicyActions(options.actions);
  const schema = buildPolicySchema([...expandRoles(options.roles).keys()], actions);
  const site = options.siteDir === undefined ? [] : sitePolicyFiles(options.siteDir);
  const shipped = shippedPolicyFiles(options.preset);
  const alreadyParsed = site.length === 0 ? readPreparsedPolicies(shipped) : undefined;
  const policies = alreadyParsed ?? readPolicies(shipped, site, schema);
  const isRequesterNamed = policies.some((policy) => site.includes(policy.file) && namesRequester(policy));
  const siteRoles = isRequesterNamed ? withRequesterNamed(options.roles) : options.roles;
  const roles = expandRoles(siteRoles);
  return { policies, roles, siteRoles, actions, schema, siteFiles: site, preset: options.preset };
}

/** The roles of the config, with what the site's policies decide about an entry `requester`. Throws like {@link loadPolicies}. */
export function rolesUnderPolicies<R extends RoleConfig>(options: PolicyOptions & { readonly roles: R }): R {
  const { roles, siteDir } = options;
  if (siteDir === undefined || !givesBuiltInRequester(roles)) return roles;
  return { ...roles, ...load(options).siteRoles };
}

const givesBuiltInRequester = (roles: RoleConfig): boolean => 'requester' in roles && !hasOwnRequester(roles);

const withRequesterNamed = (roles: RoleConfig): RoleConfig =>
  givesBuiltInRequester(roles) ? { ...roles, requester: { ...roles['requester'], isNamedByPolicy: true } } : roles;

const namesRequester = ({ json, countedRoles }: Policy): boolean =>
  [...mentionsOf(json).entities('Role'), ...countedRoles].includes('requester');
