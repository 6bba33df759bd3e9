import { isSameSecret } from '../../../src/core/basics/same-secret.ts';
import { nowInSeconds } from './clock.ts';
import type { Acl, ClusterState } from './state.ts';
import type { ApiCaller, SimulatorClock } from './types.ts';

/** Paths that `GET /access/permissions` always looks at, besides those of the ACL. */
const wellKnownPaths = ['/', '/access', '/access/groups', '/nodes', '/pool', '/sdn', '/storage', '/vms'];

/** Logins and privileges, as PVE::AccessControl computes them. */
export class AccessControl {
  readonly #clock: SimulatorClock;

  constructor(clock: SimulatorClock) {
    this.#clock = clock;
  }

  /** Finds the caller of an Authorization header; undefined when the header proves nothing. */
  login(state: ClusterState, header: string): ApiCaller | undefined {
    const match = /^PVEAPIToken=([^\s:/!]+@[A-Za-z][A-Za-z0-9.\-_]+)!([A-Za-z][A-Za-z0-9.\-_]+)=(.+)$/.exec(header);
    if (!match) return undefined;
    const [, user = '', tokenid = '', secret = ''] = match;
    const token = state.tokens.get(`${user}!${tokenid}`);
    if (!token || !isSameSecret(secret, token.secret) || !this.#isUnexpired(token.expire)) return undefined;
    const owner = state.users.get(user);
    if (!owner?.enable || !this.#isUnexpired(owner.expire)) return undefined;
    return { full: token.id, user, tokenid };
  }

  #isUnexpired(expire: number): boolean {
    return expire === 0 || expire > nowInSeconds(this.#clock);
  }

  has(state: ClusterState, caller: ApiCaller, path: string, priv: string): boolean {
    const holds = (ugid: string) =>
      [...this.#roles(state, ugid, path).keys()].some((role) => state.roles.get(role)?.privs.includes(priv));
    const token = caller.tokenid === undefined ? undefined : state.tokens.get(caller.full);
    return holds(caller.user) && (!token?.privsep || holds(caller.full));
  }

  /** Maps each privilege of the caller at that path to whether it propagates. */
  privileges(state: ClusterState, caller: ApiCaller, path: string): Map<string, boolean> {
    const token = caller.tokenid === undefined ? undefined : state.tokens.get(caller.full);
    const owner = this.#privilegesOf(state, caller.user, path);
    if (!token?.privsep) return owner;
    const common = new Map<string, boolean>();
    for (const [priv, propagate] of this.#privilegesOf(state, caller.full, path)) {
      const ownerPropagates = owner.get(priv);
      if (ownerPropagates !== undefined) common.set(priv, propagate && ownerPropagates);
    }
    return common;
  }

  /** Every path the caller can do something at: path to privileges. */
  all(state: ClusterState, caller: ApiCaller): Map<string, Map<string, boolean>> {
    const paths = new Set([...wellKnownPaths, ...state.acl.map((entry) => entry.path)]);
    for (const pool of state.pools.values()) {
      paths.add(`/pool/${pool.id}`);
      for (const vmid of pool.vms) paths.add(`/vms/${vmid}`);
    }
    const found = [...paths].sort().map((path) => [path, this.privileges(state, caller, path)] as const);
    return new Map(found.filter(([, privs]) => privs.size > 0));
  }

  #privilegesOf(state: ClusterState, ugid: string, path: string): Map<string, boolean> {
    const privileges = new Map<string, boolean>();
    for (const [role, propagate] of this.#roles(state, ugid, path)) {
      for (const priv of state.roles.get(role)?.privs ?? [])
        privileges.set(priv, (privileges.get(priv) ?? false) || propagate);
    }
    return privileges;
  }

  /** A guest in a pool has the pool's roles besides its own. */
  #roles(state: ClusterState, ugid: string, path: string): Map<string, boolean> {
    if (ugid === 'root@pam') return new Map([['Administrator', true]]);
    const roles = rolesAt(state.acl, ugid, path);
    if (roles.has('NoAccess')) return roles;
    const vmid = /^\/vms\/(\d+)$/.exec(path)?.[1];
    const pool = vmid && [...state.pools.values()].find((each) => each.vms.includes(Number(vmid)));
    if (!pool) return roles;
    const inherited = rolesAt(state.acl, ugid, `/pool/${pool.id}`);
    if (inherited.has('NoAccess')) return inherited;
    return new Map([...inherited, ...roles]);
  }
}

/** The deepest path with a usable entry decides; entries above count only when they propagate. */
function rolesAt(acl: Acl[], ugid: string, path: string): Map<string, boolean> {
  const ownEntries = acl.filter((entry) => entry.ugid === ugid);
  let roles = new Map<string, boolean>();
  for (const prefix of prefixes(path)) {
    const entries = ownEntries.filter((entry) => entry.path === prefix && (prefix === path || entry.propagate));
    if (entries.length > 0) roles = new Map(entries.map((entry) => [entry.role, entry.propagate]));
  }
  if (roles.has('NoAccess')) return new Map([['NoAccess', true]]);
  return roles;
}

function prefixes(path: string): string[] {
  const parts = path.split('/').filter((part) => part !== '');
  return ['/', ...parts.map((_, index) => `/${parts.slice(0, index + 1).join('/')}`)];
}
