import { spawnSync } from 'node:child_process';
import { chmodSync, readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { openTempFolder } from '../../support/temp-folder.ts';

/** The block that people paste into a root shell, run by a real bash. The programs of the node write down what they are asked. */

export const SECRET = '12345678-9abc-def0-1234-56789abcdef0';

/** Types the block at an interactive bash, as somebody who pastes it does. */
export function paste(
  block: string,
  {
    pve = '9.2.11',
    users = [] as string[],
    tokens = [] as string[],
    roles = '',
    inRole = ['VM.Audit'],
    acl = [] as object[],
    nodes = ['pve'],
    options = {},
  } = {},
) {
  const node = openTempFolder().folder;
  const program = (name: string, text: string) => {
    writeFileSync(join(node, name), `#!/bin/bash\nprintf '%s\\n' "${name} $*" >> '${node}/calls'\n${text}\n`);
    chmodSync(join(node, name), 0o755);
  };
  const json = (value: unknown) => `echo '${JSON.stringify(value)}'`;
  program(
    'pveum',
    `case "$*" in
    'user list'*) ${json(users.map((userid) => ({ userid })))} ;;
    'user token list'*) ${json(tokens.map((tokenid) => ({ expire: 0, privsep: 1, tokenid })))} ;;
    'acl list'*) ${json(acl)} ;;
    'user token add'*) ${json({ 'full-tokenid': 'x', info: { privsep: '1' }, value: SECRET })} ;;
    'role add ${roles} '*) echo "role '${roles}' already exists" >&2; exit ${roles ? 255 : 0} ;;
    esac`,
  );
  program('pveversion', `echo pve-manager/${pve}/14a22df3`);
  const privileges = json(Object.fromEntries(inRole.map((privilege) => [privilege, 1])));
  const nodeRows = nodes.map((name) => ({ id: `node/${name}`, node: name, type: 'node' }));
  program(
    'pvesh',
    `case "$2" in /cluster/options) ${json(options)} ;; /nodes) ${json(nodeRows)} ;; /access/roles/${roles}) ${privileges} ;; *) echo 'no such role' >&2; exit 2 ;; esac`,
  );
  const { stdout, stderr } = spawnSync('bash', ['--norc', '-i'], {
    input: `set -H\n${block}\nexit\n`,
    encoding: 'utf8',
    env: { PATH: `${node}:${process.env['PATH']}`, HOME: node },
  });
  return { stdout, stderr, calls: readFileSync(join(node, 'calls'), 'utf8').split('\n') };
}
