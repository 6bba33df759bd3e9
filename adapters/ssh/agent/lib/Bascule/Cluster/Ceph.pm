package Bascule::Cluster::Ceph;

# ceph.noout: the API asks for Sys.Modify on the whole cluster, which is far more than this one flag.

use strict;
use warnings;
use utf8;

use Bascule::Answers qw(false fault flag true);
use Bascule::Commands qw($DRY_RUN command failure_reason ok record_dry_run);
use Bascule::Fields qw(a_flag);
use Bascule::Registry qw(%VERB);

sub ceph_has_noout {
    my ($what) = @_;
    my $got = command('pvesh', ['get', '/cluster/ceph/flags/noout', '--output-format', 'json'], { wait => 20 });
    fault('unavailable', $what, 'pvesh said: ' . failure_reason($got), 'check it: ceph -s') if !ok($got);
    my ($said) = $got->{out} =~ /\A\s*(0|1|false|true)\s*\z/x;
    fault('unavailable', $what, 'pvesh printed neither yes nor no', 'check it: ceph -s') if !defined $said;
    return $said eq '1' || $said eq 'true';
}

sub ceph_noout_probe {
    my ($args) = @_;
    my $on = ceph_has_noout('noout was not read');
    return { state => ($on xor $args->{on}) ? 'absent' : 'already', evidence => 'noout is ' . ($on ? 'set' : 'not set') };
}

sub ceph_noout {
    my ($args) = @_;
    my $what = 'noout was not changed';
    return { on => flag($args->{on}), changed => false() } if !(ceph_has_noout($what) xor $args->{on});
    my $order = ['set', '/cluster/ceph/flags/noout', '--value', $args->{on} ? '1' : '0'];
    my $result = $DRY_RUN ? record_dry_run('pvesh', $order) : command('pvesh', $order, { wait => 30 });
    fault($result->{late} ? 'in-doubt' : 'refused', $what, 'pvesh said: ' . failure_reason($result), 'check it: ceph -s') if !ok($result);
    return { on => flag($args->{on}), changed => true() };
}

$VERB{'ceph.noout'} = { args => { on => [\&a_flag, 1] }, changes => 'ceph', run => \&ceph_noout, probe => \&ceph_noout_probe };

1;
