import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { onTestFinished } from 'vitest';
import { openTestWorld } from '../../../support/fakes/test-world.ts';

export async function openWithScript(script = '#!/bin/sh\necho base is ready\n') {
  const folder = mkdtempSync(join(tmpdir(), 'bascule-scripts-'));
  onTestFinished(() => rmSync(folder, { recursive: true, force: true }));
  writeFileSync(join(folder, 'base.sh'), script);
  const world = await openTestWorld({
    ssh: true,
    cluster: {
      house: {
        ct: { replicateTo: ['ovh3', 'ovh1'] },
        ssh: { jump: { node: 'ovh1', host: 'gate.example.org' } },
        scripts: { base: join(folder, 'base.sh') },
      },
    },
  });
  return world;
}
