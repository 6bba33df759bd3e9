import { randomMacAddress, storedConfigValue } from './lxc-create.ts';
import { flagParam, optionalParam, type ParamRules, textParam } from './param-rules.ts';

/** These settings of a VM can be given at its creation, and changed later. */
export const cloudInitRules: ParamRules = {
  ciuser: optionalParam(textParam()),
  ciupgrade: flagParam,
  'ipconfig[n]': optionalParam(textParam({ pattern: /^(?:(?:ip|gw)6?=[^,]+,?)+$/ })),
  nameserver: optionalParam(textParam()),
  'net[n]': optionalParam(textParam()),
  searchdomain: optionalParam(textParam()),
  // The keys are percent-encoded once more than the form that carries them, and a `+` is refused.
  sshkeys: optionalParam(textParam({ pattern: /^[-%a-zA-Z0-9_.!~*'()]*$/ })),
};

/** The card of a VM begins with its model, and gets a MAC address if it names none. */
export function storedVmValue(key: string, value: string): string | number {
  if (!/^net\d+$/.test(key)) return storedConfigValue(key, value);
  return value.replace(/^(\w+)(?=,|$)/, `$1=${randomMacAddress()}`);
}
