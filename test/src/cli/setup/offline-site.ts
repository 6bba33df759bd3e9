import { spawnSync } from 'node:child_process';
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { onTestFinished } from 'vitest';
import { BUNDLED_MAIN } from '../../../support/bundled-main.ts';
import { closedPort } from '../../../support/fakes/closed-port.ts';
import { newKey } from '../../../support/fakes/ssh-server.ts';
import { openTempFolder } from '../../../support/temp-folder.ts';

/** A folder in which somebody types `bascule`. `written` gives it a config whose cluster does not answer. */
export async function openOfflineSite() {
  const { folder, at } = openTempFolder();
  const config = at('bascule.yaml');
  const closed = await closedPort();
  onTestFinished(() => closed.free());

  function bascule(...words: string[]) {
    const { stdout, stderr, status } = spawnSync(process.execPath, [BUNDLED_MAIN, ...words, '--config', config], {
      encoding: 'utf8',
    });
    return { stdout, stderr, status };
  }

  const { private: privateKey } = newKey();
  const hostKey = `SHA256:${'A'.repeat(43)}`;
  const written = (more = '') => {
    writeFileSync(join(folder, 'id'), privateKey);
    writeFileSync(
      config,
      `clusters:
  off:
    urls: ['https://127.0.0.1:${closed.port}']
    token: a@pve!b=c
    shell:
      key: \${file:id}
      nodes: { ovh1: { host: 127.0.0.1, port: ${closed.port}, hostKeys: ['${hostKey}'] } }
    house: { ssh: { jump: { node: ovh1, host: jump.example } } }
${more}`,
    );
  };
  return { folder, config, closed, bascule, written };
}
