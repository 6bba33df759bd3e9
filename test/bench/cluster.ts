import { demoWorld, startSimulator } from '../../adapters/simulator/index.ts';

/**
 * A simulated cluster in a process of its own, with nothing going on in it. Prints its addresses as one line of JSON.
 * Arguments: milliseconds each read takes, on top of the wire, and the address of a QDevice, if it has one.
 */
const thinks = Number(process.argv[2] ?? 0);
const host = process.argv[3];
const world = host ? { ...demoWorld(), qdevice: { host } } : undefined;
const simulator = await startSimulator({ speed: 0, world });
if (thinks > 0) simulator.onRequest({ times: Number.POSITIVE_INFINITY }, { kind: 'delay', ms: thinks });
const { urls, fingerprint } = simulator;
process.stdout.write(`${JSON.stringify({ urls, fingerprint, token: simulator.token('bascule@pve!operate') })}\n`);
process.once('SIGTERM', () => void simulator.close().then(() => process.exit(0)));
