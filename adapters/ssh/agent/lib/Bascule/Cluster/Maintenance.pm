package Bascule::Cluster::Maintenance;

# node.maintenance: HA's maintenance mode of this node, which no API call switches.

use strict;
use warnings;
use utf8;

use Errno ();
use Fcntl qw(O_NOFOLLOW O_RDONLY);
use JSON::PP ();

use Bascule::Answers qw(false fault flag true);
use Bascule::Commands qw($DRY_RUN command failure_reason ok record_dry_run);
use Bascule::Fields qw(a_flag);
use Bascule::Node::Files qw(read_all);
use Bascule::Registry qw(%VERB);
use Bascule::Settings qw($HA_QUEUE $HA_STATUS $NODE);

# The newest request counts. It is in the queue until HA's manager takes it up, and in the manager's status afterwards.
sub maintenance_asked {
    my $queue = cluster_file($HA_QUEUE);
    my @orders = $queue =~ /^(enable|disable)-node-maintenance[ ]+\Q$NODE\E[ ]*$/mgx;
    return $orders[-1] eq 'enable' if @orders;
    my $status = eval { JSON::PP->new->utf8->decode(cluster_file($HA_STATUS) || '{}') };
    fault('unavailable', "the maintenance mode of $NODE is unknown", 'the status of HA cannot be read', 'on the node: ha-manager status') if ref $status ne 'HASH';
    my $request = ref $status->{node_request} eq 'HASH' ? $status->{node_request}{$NODE} : undef;
    return ref $request eq 'HASH' && $request->{maintenance} ? 1 : 0;
}

# Returns '' for a missing file, as on a cluster that has never used HA.
sub cluster_file {
    my ($path) = @_;
    sysopen my $file, $path, O_RDONLY | O_NOFOLLOW or do {
        return '' if $!{ENOENT};
        fault('unavailable', "the maintenance mode of $NODE is unknown", "$path cannot be read: $!", 'try again');
    };
    my $text = read_all($file, 4_194_304, $path);
    close $file or return $text;
    return $text;
}

sub maintenance_probe {
    my ($args) = @_;
    my $on = maintenance_asked();
    my $evidence = "maintenance mode of $NODE is " . ($on ? 'on' : 'off');
    return { state => !$on == !$args->{on} ? 'already' : 'absent', evidence => $evidence };
}

sub maintenance {
    my ($args) = @_;
    return { node => $NODE, on => flag($args->{on}), changed => false() } if !maintenance_asked() == !$args->{on};
    my @order = ('crm-command', 'node-maintenance', $args->{on} ? 'enable' : 'disable', $NODE);
    my $result = $DRY_RUN ? record_dry_run('ha-manager', \@order) : command('ha-manager', \@order);
    fault($result->{late} ? 'in-doubt' : 'refused', "the maintenance mode of $NODE was not changed", 'ha-manager said: ' . failure_reason($result), 'on the node: ha-manager status') if !ok($result);
    return { node => $NODE, on => flag($args->{on}), changed => true() };
}

$VERB{'node.maintenance'} = { args => { on => [\&a_flag, 1] }, changes => 'maintenance', run => \&maintenance, probe => \&maintenance_probe };

1;
