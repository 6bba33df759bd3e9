import { existsSync, mkdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import type { Simulator } from '../../../../adapters/simulator/index.ts';

/**
 * The admin's own `ssh`, which connects to nothing. A real shell runs the script for the token, with stand-ins for the
 * programs of a node. The script for a node is only kept, since it writes below /etc: test/adapters/ssh/setup.slow.test.ts runs it.
 */
export function standInForOwnLogin(folder: string, simulator: Simulator, shownFingerprint = simulator.fingerprint) {
  const write = (path: string, text: string) =>
    writeFileSync(join(folder, path), `#!/bin/sh\n${text}\n`, { mode: 0o755 });
  for (const name of ['bin', 'node']) mkdirSync(join(folder, name), { recursive: true });
  const secretOf = (name: string) => simulator.token(`bascule@pve!${name}`).split('=')[1]!;
  write(
    'node/pveum',
    `case "$*" in
    'user token add bascule@pve operate '*) echo '{"value":"${secretOf('operate')}"}' ;;
    'user token add bascule@pve watch '*) echo '{"value":"${secretOf('watch')}"}' ;;
    *' list '*) echo '[]' ;;
    esac`,
  );
  write('node/pveversion', 'echo pve-manager/9.2.11/14a22df3');
  write('node/pvesh', `[ "$2" = /nodes ] && echo '${JSON.stringify(simulator.nodes.map((node) => ({ node })))}'`);
  write('node/openssl', `[ "$1" = s_client ] || echo 'sha256 Fingerprint=${shownFingerprint}'`);
  const addressOf = (node: string) => new URL(simulator.url(node)).hostname;
  const hostKeyLines = simulator.nodes.map((node) => {
    const { host, port, hostKey } = simulator.ssh(node);
    return `*' ${addressOf(node)} '*) node=${node}; line='${node} ${host}:${port} 256 ${hostKey} (ED25519)' ;;`;
  });
  write(
    'bin/ssh',
    `cd '${folder}'
    echo "$*" | sed "s/'env' .*/sudo sh/" >> calls
    case "$*" in ${hostKeyLines.join('\n')} esac
    [ ! -e "down-$node" ] || { echo 'ssh: No route to host' >&2; exit 255; }
    ready=$(echo "$*" | grep -o 'ready-[0-9a-f-]*' | head -n 1)
    [ -z "$ready" ] || { echo "$ready"; read -r _; read -r _; }
    cat > script
    if grep -q '^# Sets up one Proxmox VE node' script; then mv script "script-$node"; echo "$line"
    else PATH="$PWD/node:$PATH" sh < script; fi`,
  );
  const read = (file: string) => (existsSync(join(folder, file)) ? readFileSync(join(folder, file), 'utf8') : '');
  return {
    bin: join(folder, 'bin'),
    addressOf,
    calls: () => read('calls').split('\n').slice(0, -1),
    scriptOn: (node: string) => read(`script-${node}`),
    refuses: (node: string) => writeFileSync(join(folder, `down-${node}`), ''),
    accepts: (node: string) => rmSync(join(folder, `down-${node}`)),
  };
}
