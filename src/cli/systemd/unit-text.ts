import { dirname } from 'node:path';
import { WRITTEN_BY_INIT } from './installed.ts';
import { isInHomeFolder, isInside, isInTemporaryFolder, SERVICE_ACCOUNT, servicePlaces } from './places.ts';
import type { ProgramFiles } from './program.ts';

export interface UnitNeeds {
  readonly program: ProgramFiles;
  /** `audit.anchor.file`. */
  readonly anchor: string | undefined;
  readonly ports: readonly number[];
}

const FIRST_UNPRIVILEGED_PORT = 1024;

/** Writes the unit. The bot can write only its store, its keys and its anchor. */
export function unitText({ program, anchor, ports }: UnitNeeds): string {
  const { config, moveNote } = servicePlaces();
  const needsLowPort = ports.some((port) => port > 0 && port < FIRST_UNPRIVILEGED_PORT);
  const capabilities = needsLowPort ? 'CAP_NET_BIND_SERVICE' : '';
  const sandbox = [...homeFolderLines(program), ...anchorLines(anchor)];
  return `${WRITTEN_BY_INIT}, which writes it anew. For settings of your own: systemctl edit bascule
[Unit]
Description=Bascule, chat-ops for Proxmox VE
After=network-online.target remote-fs.target
Wants=network-online.target
StartLimitIntervalSec=0
ConditionPathExists=!${moveNote}

[Service]
User=${SERVICE_ACCOUNT}
Group=${SERVICE_ACCOUNT}
StateDirectory=bascule
StateDirectoryMode=0700
Environment=BASCULE_SERVICE=1
${execStartLine(program, config)}
SyslogIdentifier=bascule
Restart=always
RestartSec=5
TimeoutStopSec=30
ProtectSystem=strict
${sandbox.join('\n')}
PrivateTmp=yes
PrivateDevices=yes
NoNewPrivileges=yes
RestrictSUIDSGID=yes
CapabilityBoundingSet=${capabilities}
AmbientCapabilities=${capabilities}
RestrictAddressFamilies=AF_INET AF_INET6 AF_UNIX AF_NETLINK

[Install]
WantedBy=multi-user.target
`;
}

export const execStartLine = ({ node, launcher }: ProgramFiles, config: string): string =>
  `ExecStart=${[node, launcher, 'start', '--config', config].map(quoteForUnit).join(' ')}`;

/** With `tmpfs` the home folders are empty rather than closed, so single paths can be put back. */
function homeFolderLines({ node, folder }: ProgramFiles): readonly string[] {
  const paths = isInside(node, folder) ? [folder] : [folder, node];
  return [
    'ProtectHome=tmpfs',
    ...paths.filter(isInHomeFolder).map((path) => `BindReadOnlyPaths=${quoteForUnit(path)}`),
  ];
}

/** With the dash, the bot starts although the other disk is away. */
export function anchorLines(anchor: string | undefined): readonly string[] {
  if (anchor === undefined || isInside(anchor, servicePlaces().stateFolder)) return [];
  if (isInHomeFolder(anchor) || isInTemporaryFolder(anchor)) return [`BindPaths=${quoteForUnit(`-${anchor}`)}`];
  return [`ReadWritePaths=${quoteForUnit(`-${dirname(anchor)}`)}`];
}

function quoteForUnit(word: string): string {
  const literal = word.replaceAll('%', '%%');
  if (/^[\w./@+-]+$/.test(word)) return literal;
  return `"${literal.replaceAll(/["\\]/g, '\\$&')}"`;
}
