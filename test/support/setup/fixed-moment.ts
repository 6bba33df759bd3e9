import { beforeEach } from 'vitest';
import { ROOMY_DISK } from './roomy-disk.ts';
import { beginFile, beginTest } from './time.ts';

// On a machine with the service, the verbs that tests type must not find it.
process.env['BASCULE_ROOT'] = '/nonexistent';

await import(ROOMY_DISK);

// Every file begins at the same moment, and in the same zone.
beginFile();

// So does every test, unless a world is open already, which is known by its servers: time must not run backwards there.
beforeEach(() => {
  if (!process.getActiveResourcesInfo().includes('TCPServerWrap')) beginTest();
});
