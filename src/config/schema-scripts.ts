import { z } from 'zod';
import { MAX_SCRIPT_SECONDS } from '../core/node-program/node-allowances.ts';
import { SYSTEMD_UNIT_NAME } from '../core/systems/systemd-units.ts';
import { EMOJI_JOINER } from '../core/text/untrusted.ts';
import { intervalSetting } from './syntax/durations.ts';
import { alertKindSchema } from './syntax/pasted-values.ts';

/** The settings of `scripts:` and `house.units`. What only fits together is checked in site-scripts.ts. */

/** Discord takes no longer description of a command or an option. */
const summary = z
  .string()
  .trim()
  .min(1)
  .max(100)
  .refine((text) => !/\p{C}/u.test(text.replace(EMOJI_JOINER, '')), 'must be one line, without invisible characters');

/** YAML reads `7` and `true` as a number and a truth value, but a script gets text. */
const argument = z
  .union([z.string(), z.int(), z.boolean()], { error: 'must be text or a whole number' })
  .transform(String);

const wholeNumber = z.int().min(0).max(999_999_999);

const scriptOption = z.strictObject({
  summary: summary.optional().describe('What it means, for forms and help. Default: the values that it takes.'),
  choices: z.array(argument).min(1).max(25).optional().describe('The allowed values.'),
  min: wholeNumber.optional().describe('With max: the smallest number. Default: 0.'),
  max: wholeNumber.optional().describe('The largest allowed whole number.'),
  pattern: z
    .string()
    .min(1)
    .max(200)
    .optional()
    .describe("A regular expression that the whole value must match, such as '[a-z0-9.-]+'"),
  maxLength: z.int().min(1).max(200).optional().describe('With pattern: the maximum length. Default: 64.'),
  default: argument.optional().describe('The default value. Without it, the option is required.'),
});

const vmids = z.array(z.int({ error: 'must be the number of a guest, since nodes know no names' }).min(100)).min(1);
const nodeName = z.string().regex(/^[A-Za-z0-9]([A-Za-z0-9-]{0,61}[A-Za-z0-9])?$/, 'must be the name of a node');

const script = z
  .strictObject({
    summary: summary.describe('What it does, for menus, help and cards.'),
    file: z.string().min(1).describe('Path of the script. It begins with #!, and is read when the bot starts.'),
    options: z
      .record(z.string().regex(/^[a-z][a-z0-9]{0,19}$/, 'must be small letters and digits, such as days'), scriptOption)
      .default({})
      .describe('Its options by name, each with choices, max or pattern. It gets them as arguments, in this order.'),
    guests: z
      .union([vmids, z.enum(['all'])])
      .optional()
      .describe('Numbers of the containers and VMs in which it may run, or all.'),
    nodes: z
      .union([z.array(nodeName).min(1), z.enum(['all'])])
      .optional()
      .describe('Instead of guests: names of the nodes on which it may run, or all.'),
    clusters: z
      .array(z.string().min(1))
      .min(1)
      .optional()
      .describe('Clusters on which it may run. Needed if there are several.'),
    risk: z
      .enum(['routine', 'disruptive', 'destructive'])
      .default('disruptive')
      .describe('The risk level of the script, which decides the approvals that it needs.'),
    timeout: intervalSetting('After this long it is stopped. At most 55min.', MAX_SCRIPT_SECONDS).prefault('5min'),
    alerts: z
      .array(alertKindSchema)
      .default([])
      .describe('Kinds of alerts that offer the script as a button, for example disk-full.'),
    output: z
      .enum(['private', 'card'])
      .default('private')
      .describe(
        'Who sees the output. private: people who may read files, with the command script output. card: the whole channel.',
      ),
  })
  .describe('One script. It runs as root, and only where root of the node has allowed it too.');

export const scriptsSchema = z
  .record(
    z
      .string()
      .regex(
        /^(?=.{1,32}$)[a-z][a-z0-9]*(-[a-z0-9]+)*$/,
        'must be small letters, digits and dashes, at most 32, such as clear-cache',
      ),
    script,
  )
  .default({})
  .describe('Your own scripts by name. Each is the command script NAME; docs/reference/scripts.md explains them.');

const unitNames = z
  .array(z.string().regex(SYSTEMD_UNIT_NAME, 'must be the name of one unit, such as nginx or postgresql@15-main'))
  .default([]);

export const unitRulesSchema = z
  .array(
    z
      .strictObject({
        guests: vmids.describe('Numbers of containers and VMs.'),
        restart: unitNames.describe('Units that service restart may restart there. Alerts offer them as buttons.'),
        log: unitNames.describe('Units whose log service log may show there.'),
      })
      .refine(({ restart, log }) => restart.length + log.length > 0, 'must name units under restart or log'),
  )
  .default([])
  .describe('Units of systemd that chat may restart or read. Root of each node must allow them too.');
