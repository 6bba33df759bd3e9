import { expect, test } from 'vitest';
import { terraformCheck } from '../../../handlers/checks/terraform.ts';
import { findTerraformInNotes, findTerraformInTags } from '../../../handlers/guest/terraform-marks.ts';
import { planOf } from '../../support/commands/call-command.ts';
import { guest, hidden, off } from '../../support/commands/scenario.ts';
import { cases } from './cases.ts';
import { expectFindings, NOTHING, type Row, risk } from './findings.ts';
import { configure, destroy, ha, joinJob, resizeDisk } from './sample-changes.ts';

const tagged = guest(103, { tags: ['web', 'terraform'] });
const managed = (...words: string[]) => [risk('terraform-managed', 103, ...words)];

// biome-ignore format: this is a table
test.each<Row>([
  ['warns once of several changes', [resizeDisk(), configure()], managed('Terraform manages 103 robotoff', 'replace'), tagged],
  ['reads the notes', configure(), managed('OpenTofu'), guest(103, { description: 'Managed by OpenTofu' })],
  ['reads the tags while the node is off', configure(), managed(), tagged, off('ovh1')],
  ['says that a destroyed guest returns', destroy(), managed('create the guest again'), tagged],
  ['names no hidden guest', configure(), managed('manages guests that you may not see.'), tagged, hidden(103)],
  ['warns of joining a job by its pool', joinJob({ vmid: 103, pool: 'web' }), managed(), tagged],
  ['passes joining a list', joinJob({ vmid: 103 }), NOTHING, tagged],
  ['passes the end of a failback', ha({ failback: false }), NOTHING, tagged],
  ['passes another guest', configure({ vmid: 110 }), NOTHING, tagged],
  ['passes a restored copy', destroy(), NOTHING, tagged, guest(103, { description: 'CT 110 db as of Monday, restored for alice by Bascule' })],
])('the check terraform %s', (_name, ...row) => expectFindings(terraformCheck, ...row));

test.each([
  'ct reboot',
  'ct start',
  'snapshot create',
  'snapshot keep',
  'backup run',
  'backup test',
  'replication keep',
  'node update',
  'node return',
  'node reboot',
])('%s says nothing of Terraform', async (name) => {
  const one = cases.find(({ command }) => command.name === name)!;
  const cluster = one.world();
  cluster.guests = cluster.guests.map((each) => ({ ...each, tags: [...(each.tags ?? []), 'terraform'] }));
  const { risks } = await planOf(name, one.options, cluster, one.around);
  expect(risks.map(({ code }) => code)).not.toContain('terraform-managed');
});

test.each([
  ['Terraform', 'Terraform'],
  ['managed_by_terraform', 'Terraform'],
  ['tf-managed', 'Terraform'],
  ['opentofu', 'OpenTofu'],
  ['tofu', 'OpenTofu'],
  ['no-terraform', undefined],
  ['terraform-runner', undefined],
  ['terraforming', undefined],
  ['tftp', undefined],
])('the tag %s stands for %s', (tag, tool) => expect(findTerraformInTags([tag])).toBe(tool));

test.each([
  ['Managed by Terraform.', 'Terraform'],
  ['# Wiki\nDo not edit: managed by **OpenTofu**', 'OpenTofu'],
  ['Terraform-managed', 'Terraform'],
  ['Wiki (terraform)', 'Terraform'],
  ['Géré par Terraform', 'Terraform'],
  ['Defined in terraform/wiki.tf', 'Terraform'],
  ['No longer managed by Terraform', undefined],
  ['Not managed by Terraform; created with OpenTofu', 'OpenTofu'],
  ['Runs Terraform for the CI', undefined],
  ['MinIO with Terraform state', undefined],
  ['TODO: should be managed by Terraform', undefined],
  ['TODO: move to Terraform', undefined],
])('the notes %j stand for %s', (notes, tool) => expect(findTerraformInNotes(notes)).toBe(tool));
