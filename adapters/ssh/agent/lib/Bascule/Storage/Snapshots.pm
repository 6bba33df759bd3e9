package Bascule::Storage::Snapshots;

# zfs.snapshots: also those that the GUI hides.

use strict;
use warnings;
use utf8;

use Bascule::Answers qw(fault flag);
use Bascule::Commands qw(command failure_reason ok);
use Bascule::Exporter qw(import);
use Bascule::Fields qw(a_vmid);
use Bascule::Guests::Config qw(local_config);
use Bascule::Registry qw(%VERB);
use Bascule::Storage::Volumes qw(bytes_number datasets unknown_line);

our @EXPORT_OK = qw($SNAPSHOT_NAME snapshot_class snapshots_of);

# ZFS allows these characters in the name of a snapshot, also as its first.
our $SNAPSHOT_NAME = qr/[A-Za-z0-9_.: -]{1,255}/x;

my %AUTOSNAP = map { $_ => 1 } qw(hourly daily weekly monthly);

# Recognises the names that proxmox-autosnap, replication and vzdump give. Any other snapshot counts as manual.
sub snapshot_class {
    my ($name) = @_;
    return 'replication' if $name =~ /\A__replicate_[0-9]+-[0-9]+_[0-9]+__\z/x;
    return 'autosnap' if $name =~ /\Aauto([a-z]+)[0-9]{12}\z/x && $AUTOSNAP{$1};
    return 'vzdump' if $name eq 'vzdump';
    return 'base' if $name eq '__base__';
    return 'manual';
}

# Lists the snapshots of data sets, oldest first: zfs sorts them by creation.
sub snapshots_of {
    my ($config, @datasets) = @_;
    return if !@datasets;
    my $list = command('zfs', ['list', '-Hp', '-t', 'snapshot', '-s', 'createtxg', '-o', 'name,creation,used,refer,guid,userrefs', map { $_->{dataset} } @datasets], { wait => 60 });
    fault('unavailable', 'the snapshots are unknown', 'zfs said: ' . failure_reason($list), 'check zpool status') if !ok($list);
    my %asked = map { $_->{dataset} => $_ } @datasets;
    my @found;
    for my $line (split /\n/x, $list->{out}) {
        my ($full, $creation, $used, $refer, $guid, $holds) = split /\t/x, $line;
        my ($dataset, $name) = defined $holds ? $full =~ /\A([^@]+)@($SNAPSHOT_NAME)\z/x : ();
        unknown_line('the snapshots are unknown', $line) if !defined $name;
        my $of = $asked{$dataset} or next;
        push @found, {
            dataset => $dataset, storage => $of->{storage}, volume => $of->{volume}, role => $of->{role},
            name => $name, class => snapshot_class($name),
            hidden => flag(!$config || !$config->{sections}{$name}),
            taken => bytes_number($creation), used => bytes_number($used), refer => bytes_number($refer),
            guid => ($guid =~ /\A([0-9]{1,20})\z/x ? "$1" : undef), holds => bytes_number($holds) // 0,
        };
    }
    return @found;
}

sub zfs_snapshots {
    my ($args) = @_;
    my $config = local_config($args->{vmid});
    my @datasets = datasets($args->{vmid});
    return {
        vmid      => $args->{vmid},
        here      => flag($config),
        volumes   => [map { +{ %{$_}{qw(dataset storage volume type role used refer)}, usedBySnapshots => $_->{snapshots} } } @datasets],
        snapshots => [snapshots_of($config, @datasets)],
    };
}

$VERB{'zfs.snapshots'} = { args => { vmid => [\&a_vmid, 1] }, run => \&zfs_snapshots };

1;
