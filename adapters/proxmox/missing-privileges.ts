import { looking } from './command-privileges.ts';

/** What Proxmox says is missing: `Permission check failed (/vms/103, VM.PowerMgmt)`; several after `|`: one is enough. */
export interface MissingRight {
  readonly path?: string;
  readonly privileges: readonly string[];
}

/** Reads the message of a 403, and only what is safe to paste into a root shell; some 500s hold the same text, as when a guest is added to a pool. */
export function missingRight(message: string): MissingRight | undefined {
  if (!/permission check failed/i.test(message)) return undefined;
  const match = /permission check failed \((\/[\w./:-]*), ([A-Za-z.|]+)\)/i.exec(message);
  return match ? { path: match[1], privileges: match[2]!.split('|') } : { privileges: [] };
}

/** `bot@pve!chatops=secret` → `bot@pve!chatops`. */
export const tokenId = (token: string): string => token.split('=', 1)[0]!;

/**
 * The line that grants it. A token with privilege separation has the intersection of its own and its user's
 * rights, so both get the role. What is given lower down replaces what stands above: on a single guest it would
 * take all other rights there away. So it is given where the roles of README.md are, beside them, with the right to look
 * and with what the token has there from `/`, where its rights are known.
 */
export function grantLine(path: string, privileges: readonly string[], token: string, held: Held = new Map()): string {
  const audit = privileges.find((name) => name.endsWith('.Audit'));
  const wanted = audit ? [audit] : privileges;
  const role = `Bascule-${wanted.join('-').replaceAll('.', '')}`.slice(0, 64);
  const id = tokenId(token);
  // On every storage it would let a token that only reads restore backups over guests (PVE 9.2, source).
  const isOneStorage = privileges.join() === 'Datastore.AllocateSpace' && /^\/storage\/[\w.-]+$/.test(path);
  const above = isOneStorage ? path : /^\/(?:vms|storage|sdn\/zones\/localnetwork)(?=\/|$)/.exec(path)?.[0];
  const at = above ?? (/^[\w./:-]+$/.test(path) ? path : '/');
  const given = [...new Set([...looking(at), ...inherited(held, at), ...wanted])].sort();
  return (
    `pveum role add ${role} --privs '${given.join(',')}' && ` +
    `pveum acl modify ${at} --roles ${role} --users '${id.split('!', 1)[0]!}' --tokens '${id}'`
  );
}

/** By path, the names of a token's privileges. */
export type Held = ReadonlyMap<string, ReadonlySet<string>>;

/** The privileges of `/` that reach this path and mean something there, such as `VM.GuestAgent.Audit` on `/vms`. */
function inherited(held: Held, path: string): readonly string[] {
  const [family] = looking(path).map((name) => name.slice(0, name.indexOf('.') + 1));
  const there = held.get(path) ?? held.get(path.split('/', 2).join('/'));
  if (family === undefined || !there) return [];
  return [...(held.get('/') ?? [])].filter(
    (name) => name.startsWith(family) && there.has(name) && /^[A-Za-z.]+$/.test(name),
  );
}

export const heldOf = (rights: Rights): Held =>
  new Map(Object.entries(rights).map(([path, privileges]) => [path, new Set(Object.keys(privileges))]));

/** Our rights as Proxmox lists them: path → privilege → 1 where it goes down to the paths below, else 0. */
export type Rights = Readonly<Record<string, Readonly<Record<string, unknown>>>>;

/** Whether a privilege is held at `path`, from above or, with `anywhere`, on anything below it. */
export function holds(rights: Rights, privilege: string, path: string, anywhere = false): boolean {
  return Object.entries(rights).some(([at, privileges]) => {
    if (!(privilege in privileges)) return false;
    if (at === path || (anywhere && at.startsWith(`${path}/`))) return true;
    const above = at === '/' || path.startsWith(`${at}/`);
    return above && Number(privileges[privilege]) === 1;
  });
}
