package Bascule::Guests::Ports;

# ct.ports: on which TCP ports a container listens, so that a restored copy can be held against its original.

use strict;
use warnings;
use utf8;

use Bascule::Answers qw(bad_input fault);
use Bascule::Commands qw(failure_reason);
use Bascule::Fields qw(a_port a_vmid);
use Bascule::Guests::Running qw(inside missing_inside must_run);
use Bascule::Registry qw(%VERB);

# Above this port, a program gets another one at each start.
my $LAST_FIXED_PORT = 32_767;
my $PORTS_WAIT      = 60;

# This matches the wildcard and loopback addresses as the kernel writes them. A restored copy has no other address.
my $EVERYWHERE = qr/0{8}|0{32}|[0-9A-F]{6}7F|0{24}01000000/x;

sub some_ports {
    my ($name, $value) = @_;
    bad_input("$name is not a list") if ref $value ne 'ARRAY';
    bad_input("$name names no port, or more than 200") if !@{$value} || @{$value} > 200;
    return [map { a_port("$name\[$_]", $value->[$_]) } 0 .. $#{$value}];
}

sub open_ports {
    my ($vmid) = @_;
    my $what = "the ports of CT $vmid are unknown";
    my $said = inside($vmid, ['grep', '-hs', ' 0A ', '/proc/net/tcp', '/proc/net/tcp6'], { wait => 10 });
    missing_inside($vmid, ['grep'], $what) if defined $said->{code} && $said->{code} == 127;
    # grep exits with 1 if no port is open, and with 2 if there is no IPv6.
    fault('unavailable', $what, 'grep said: ' . failure_reason($said), "check it: pct exec $vmid -- ss -ltn")
      if !defined $said->{code} || $said->{code} > 2 || $said->{late} || $said->{cut};
    my @open = map { hex } $said->{out} =~ /^\s*[0-9]+:\s(?:$EVERYWHERE):([0-9A-F]{4})\s[0-9A-F]+:0000\s0A\s/gmx;
    return { map { $_ => 1 } grep { $_ <= $LAST_FIXED_PORT } @open };
}

sub ports_missing {
    my ($open, $args) = @_;
    return grep { !$open->{$_} } @{ $args->{wanted} || [] };
}

# With `wanted` it waits until programs listen on all of these, and fails when they do not.
sub ct_ports {
    my ($args) = @_;
    my $vmid = $args->{vmid};
    must_run($vmid);
    my $until   = time + $PORTS_WAIT;
    my $open    = open_ports($vmid);
    my @missing = ports_missing($open, $args);
    while (@missing && time < $until) {
        sleep 2;
        $open    = open_ports($vmid);
        @missing = ports_missing($open, $args);
    }
    fault('refused', "CT $vmid does not serve all that it should", "NO program in CT $vmid listens on port " . join(', ', @missing), 'check whether its service starts by itself')
      if @missing;
    return { vmid => $vmid, ports => [map { $_ + 0 } sort { $a <=> $b } keys %{$open}] };
}

sub ct_ports_probe {
    my ($args) = @_;
    must_run($args->{vmid});
    my @missing = ports_missing(open_ports($args->{vmid}), $args);
    return { state => 'absent', evidence => 'no program listens on port ' . join ', ', @missing } if @missing;
    return { state => 'done', evidence => 'programs listen on all these ports' };
}

$VERB{'ct.ports'} = { args => { vmid => [\&a_vmid, 1], wanted => [\&some_ports, 0] }, run => \&ct_ports, probe => \&ct_ports_probe };

1;
