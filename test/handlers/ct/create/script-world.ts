import { openTestWorld } from '../../../support/fakes/test-world.ts';
import { openTempFolder } from '../../../support/temp-folder.ts';

export async function openWithScript(script = '#!/bin/sh\necho base is ready\n') {
  const { put } = openTempFolder();
  return openTestWorld({
    ssh: true,
    cluster: {
      house: {
        ct: { replicateTo: ['ovh3', 'ovh1'] },
        ssh: { jump: { node: 'ovh1', host: 'gate.example.org' } },
        scripts: { base: put('base.sh', script) },
      },
    },
  });
}
