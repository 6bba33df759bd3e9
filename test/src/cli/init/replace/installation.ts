import { stringify } from 'yaml';
import { replacedSecretsCheck } from '../../../../../src/cli/doctor/old-secrets.ts';
import { findingLine } from '../../../../../src/cli/doctor/run-and-print.ts';
import type { InitValues } from '../../../../../src/cli/init/flags.ts';
import { createPrompter } from '../../../../../src/cli/init/prompter.ts';
import { revokeOldSecretsStep } from '../../../../../src/cli/init/replace/old-secrets.ts';
import { replaceSecretStep, tokenFileSteps } from '../../../../../src/cli/init/replace/steps.ts';
import type { InitRun, RootScriptOffer, RootScripts } from '../../../../../src/cli/init/types.ts';
import { openConfigDraft } from '../../../../../src/cli/init/write-config.ts';
import { readConfig } from '../../../../../src/config/read.ts';
import { Failed, plainFailure } from '../../../../../src/core/failure.ts';
import { openSimulator } from '../../../../support/fakes/local-servers.ts';
import { openTempFolder } from '../../../../support/temp-folder.ts';
import { runWithPveum } from '../token-programs.ts';

export const SECRET = '${env:THE_SECRET}';
export const UNUSED_CLUSTER = { urls: ['https://pve.invalid:8006'], token: 'bascule@pve!watch=unused' };

interface Circumstances {
  /** The admin agrees to every script, which this runs. */
  readonly asRoot?: (offer: RootScriptOffer) => string;
  readonly stopsEarly?: boolean;
  /** The restart has failed, and this is the admin's answer to the question that follows. */
  readonly afterFailedRestart?: 'Enter' | 'yes';
  readonly env?: NodeJS.ProcessEnv;
}

/** A folder whose config `setUp` writes, and in which `init` replaces secrets. */
export function openInstallation() {
  const { folder, at, read, put } = openTempFolder();
  const config = () => readConfig(at('bascule.yaml'), {});
  const doctor = async () => (await replacedSecretsCheck(at('bascule.yaml')).look()).map(findingLine).join('\n');
  function setUp(settings: object, secret = 'unused'): void {
    put(
      'bascule.yaml',
      stringify({ clusters: { off: UNUSED_CLUSTER }, ...settings }, { aliasDuplicateObjects: false }),
    );
    put('bascule.env', `THE_SECRET=${secret}\n`);
  }

  async function init(
    flags: InitValues,
    { asRoot, stopsEarly, afterFailedRestart, env = {} }: Circumstances = {},
  ): Promise<string> {
    const said: string[] = [];
    const say = (text: string) => void said.push(text);
    const offer: RootScripts['offer'] = async (_, offered) => ({ answer: 'yes', printed: asRoot!(offered) });
    const rootScripts = asRoot && ({ offer } as RootScripts);
    const run: InitRun = {
      file: at('bascule.yaml'),
      flags,
      canAsk: afterFailedRestart !== undefined,
      usedFlags: new Set(),
      meant: {},
      rootScripts,
    };
    const answers = { get: () => undefined, keep: () => undefined, forget: () => undefined };
    const scripted = createPrompter({ flags, usedFlags: run.usedFlags, env, say, answers });
    const prompter = afterFailedRestart === 'yes' ? { ...scripted, confirm: async () => true } : scripted;
    const draft = openConfigDraft(run.file, env, say);
    try {
      for (const step of [
        replaceSecretStep(run),
        ...tokenFileSteps(run),
        ...(stopsEarly ? [] : [revokeOldSecretsStep(run, afterFailedRestart && 'failed')]),
      ])
        if (!step.isDone(draft)) await step.run(prompter, draft);
    } catch (error) {
      if (!(error instanceof Failed)) throw error;
      say(`FAILED: ${error.why} → ${plainFailure(error.failure).next}`);
    }
    return said.join('\n');
  }

  const replace = (setting: string, secret: string, more?: Circumstances) =>
    init({ replace: setting, 'secret-file': put('new', secret) }, more);
  return { folder, at, read, put, config, doctor, setUp, init, replace };
}

export const OLD = 'bascule@pve!operate';

export async function openWithToken() {
  const installation = openInstallation();
  const { folder, setUp } = installation;
  const simulator = await openSimulator({ speed: 0 });
  const off = { urls: [simulator.urls[0]], fingerprints: [simulator.fingerprint], token: SECRET };
  setUp({ clusters: { off } }, simulator.token(OLD));
  const asRoot = ({ script }: { script: string }) => runWithPveum(script, simulator, folder);
  const ids = () => [...simulator.world.state.tokens.keys()].filter((id) => id.startsWith(OLD));
  const rightsOf = (id: string) =>
    simulator.world.state.acl.filter(({ ugid }) => ugid === id).map(({ ugid: _, ...right }) => right);
  return { ...installation, simulator, asRoot, ids, rightsOf };
}
