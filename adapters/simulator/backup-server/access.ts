/** The rights of the bot's user and token on a Backup Server. */

export const PBS_USER = 'bascule@pbs';
export const PBS_TOKEN_ID = `${PBS_USER}!watch`;

const ROLES: Readonly<Record<string, readonly string[]>> = {
  Audit: ['Datastore.Audit', 'Sys.Audit'],
  DatastoreAudit: ['Datastore.Audit'],
  DatastoreBackup: ['Datastore.Backup'],
  DatastoreReader: ['Datastore.Audit', 'Datastore.Read'],
  NoAccess: [],
  RemoteAudit: ['Remote.Audit'],
  TapeAudit: ['Tape.Audit'],
};

/** `/access/permissions` reports on these paths even if no entry names them. */
const STANDARD_PATHS = ['/', '/access', '/datastore', '/remote', '/system'];

/** The server answers with this status, and with the message as plain text. */
export class PbsRefusal extends Error {
  readonly status: number;

  constructor(status: number, message: string) {
    super(message);
    this.status = status;
  }
}

export const datastorePath = (store: string, ns = ''): string => `/datastore/${store}${ns && `/${ns}`}`;

/** The path itself comes first, and `/` last. */
function pathAndParents(path: string): string[] {
  const names = path.split('/').filter(Boolean);
  return [...names.map((_, index) => `/${names.slice(0, names.length - index).join('/')}`), '/'];
}

export class PbsAccess {
  isExpired = false;
  /** The expiry date that is listed for the token, in epoch seconds. */
  expire: number | undefined;
  #entries: { path: string; role: string; authId: string }[] = [];

  /** Without an `authId`, both the user and the token get the role. */
  grant(path: string, role: string, authId?: string): void {
    if (!ROLES[role]) throw new Error(`the simulated Backup Server has no role ${role}`);
    const authIds = [PBS_USER, PBS_TOKEN_ID].filter((known) => known === (authId ?? known));
    if (authIds.length === 0) throw new Error(`the simulated Backup Server has no user or token ${authId}`);
    this.#entries.push(...authIds.map((each) => ({ path, role, authId: each })));
  }

  /** By default it removes the roles on every path, of both the user and the token. */
  revoke(path?: string, authId?: string): void {
    this.#entries = this.#entries.filter(
      (entry) => entry.path !== (path ?? entry.path) || entry.authId !== (authId ?? entry.authId),
    );
  }

  /** Applies the `acl update` commands of a text that Bascule prints, in which `$ID` is the token. */
  run(lines: string): void {
    const commands = lines.match(/proxmox-backup-manager acl [^\n`;&]*/g);
    if (!commands) throw new Error(`these lines change no rights: ${lines}`);
    for (const command of commands) {
      const unquoted = command.replace('"$ID"', PBS_TOKEN_ID).replaceAll("'", '').trim();
      const [, path, role, authId] = / acl update (\/\S*) (\w+) --auth-id (\S+)$/.exec(unquoted) ?? [];
      if (!path || !role) throw new Error(`the simulated Backup Server does not understand: ${command}`);
      this.grant(path, role, authId);
    }
  }

  /** Whether the token has at least one of these privileges. */
  has(path: string, ...privileges: string[]): boolean {
    return this.#effective(path).some((privilege) => privileges.includes(privilege));
  }

  hasAtOrBelow(path: string, ...privileges: string[]): boolean {
    const below = this.#entries.map((entry) => entry.path).filter((each) => each.startsWith(`${path}/`));
    return [path, ...below].some((each) => this.has(each, ...privileges));
  }

  require(path: string, ...privileges: string[]): void {
    if (!this.has(path, ...privileges))
      throw new PbsRefusal(403, `permission check failed - missing ${privileges.join('|')} on ${path}`);
  }

  users(withTokens: boolean): object[] {
    return [{ userid: PBS_USER, tokens: withTokens ? [{ tokenid: PBS_TOKEN_ID, expire: this.expire }] : undefined }];
  }

  /** A path without privileges is left out, so a NoAccess entry does not show. */
  permissions(path?: string): Record<string, Record<string, boolean>> {
    const paths = path ? [path] : [...STANDARD_PATHS, ...this.#entries.flatMap((entry) => pathAndParents(entry.path))];
    return Object.fromEntries(
      paths
        .filter((each) => this.#effective(each).length > 0)
        .map((each) => [each, Object.fromEntries(this.#effective(each).map((privilege) => [privilege, true]))]),
    );
  }

  /** A token has only those of its privileges that its user has too. */
  #effective(path: string): string[] {
    const ofUser = this.#granted(PBS_USER, path);
    return this.#granted(PBS_TOKEN_ID, path).filter((privilege) => ofUser.includes(privilege));
  }

  /** The roles on the nearest path replace those that are inherited. */
  #granted(authId: string, path: string): string[] {
    const entriesOn = (each: string) => this.#entries.filter((entry) => entry.authId === authId && entry.path === each);
    const nearest =
      pathAndParents(path)
        .map(entriesOn)
        .find(({ length }) => length > 0) ?? [];
    return nearest.some(({ role }) => role === 'NoAccess') ? [] : nearest.flatMap(({ role }) => ROLES[role] ?? []);
  }
}
