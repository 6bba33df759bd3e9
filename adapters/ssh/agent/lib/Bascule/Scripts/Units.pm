package Bascule::Scripts::Units;

# unit.restart, unit.log: the systemd units of a guest that root has listed.

use strict;
use warnings;
use utf8;

use Bascule::Answers qw(fault flag);
use Bascule::Commands qw($DRY_RUN failure_reason ok record_dry_run);
use Bascule::Config::Allowances qw(allowances is_among_guests not_listed);
use Bascule::Fields qw(a_count_up_to a_mac a_vmid an_id);
use Bascule::Questions::Services qw(a_unit);
use Bascule::Registry qw(%VERB);
use Bascule::Scripts::Targets qw(once_for_run output_of_watched probe_of_run reachable_target run_file watched_script);
use Bascule::Settings qw($COMMAND_WAIT);

my $NO_SYSTEMD   = 90;
my $NO_SUCH_UNIT = 91;
my $UNIT_CHECK   = <<"END_OF_CHECK";
#!/bin/sh
state=\$(systemctl show --no-pager --property=LoadState -- "\$1" 2>/dev/null) || exit $NO_SYSTEMD
[ "\$state" != LoadState=not-found ] || exit $NO_SUCH_UNIT
END_OF_CHECK

# A unit that has failed too often refuses to start until its count is reset. It is shown twice, since one that dies at
# once is active for a moment.
my $UNIT_RESTART = $UNIT_CHECK . <<"END_OF_RESTART";
show() { systemctl show --no-pager --property=LoadState,ActiveState,SubState,Result,ExecMainCode,ExecMainStatus,InvocationID -- "\$1"; }
systemctl reset-failed -- "\$1" 2>/dev/null
systemctl restart --no-ask-password -- "\$1" 2>/dev/null
echo "Restart=\$?"
show "\$1"
sleep 3
echo
show "\$1"
END_OF_RESTART

my $UNIT_LOG = $UNIT_CHECK . <<"END_OF_LOG";
exec journalctl --no-pager --quiet --no-hostname --output=short-iso "--lines=\$2" "--unit=\$1"
END_OF_LOG

# By default systemd gives a unit 90 s to stop and 90 s to start.
our $RESTART_WAIT = 200;

# systemd adds .service to a name that has no type. Taking it away instead would make a.socket of a.socket.service.
sub full_unit_name {
    my ($unit) = @_;
    return $unit =~ /[.](?:service|socket|target|timer|path|mount|automount|swap|slice|scope|device)\z/x ? $unit : "$unit.service";
}

sub must_be_listed_unit {
    my ($args, $use, $config, $what) = @_;
    my $lists = allowances($config);
    my @units = map { @{ $_->{$use} } } grep { is_among_guests($_, $args->{vmid}) } @{ $lists->{units} };
    return if grep { full_unit_name($_) eq full_unit_name($args->{unit}) } @units;
    return not_listed($what, "this node does not list the unit $args->{unit} under $use for guest $args->{vmid}", grep { /\Aunits/x } @{ $lists->{faults} });
}

sub must_have_unit {
    my ($ran, $target, $unit, $what) = @_;
    fault('unavailable', $what, "$target->{name} has no systemd that answers", "check it in $target->{name}") if ($ran->{exit} // 0) == $NO_SYSTEMD;
    fault('not-found', $what, "$target->{name} has no unit $unit", 'check its name') if ($ran->{exit} // 0) == $NO_SUCH_UNIT;
    return;
}

# Returns undef if the unit is proven to be active. Only short words are taken from the guest, and nothing of the log.
sub why_not_active {
    my ($ran) = @_;
    return "its restart had not ended after $RESTART_WAIT s, and systemd may still be at it" if $ran->{end} ne 'exit';
    my ($first, $then) = map { +{/^([A-Za-z]+)=([a-z0-9-]{1,32})$/gmx} } split /\n\n/x, $ran->{tail};
    return 'its systemctl printed a form that Bascule does not know' if !$then || !$then->{ActiveState} || !defined $first->{Restart};
    return 'it is masked' if ($then->{LoadState} // '') eq 'masked';
    my $state = "$then->{ActiveState} (" . ($then->{SubState} // 'unknown') . ')';
    if ($then->{ActiveState} eq 'active') {
        return "systemd refused to restart it, and it is $state as before" if $first->{Restart} ne '0' && ($first->{ActiveState} // '') eq 'active';
        return 'it ended within 3 s, and systemd started it again' if $first->{Restart} ne '0' || ($first->{InvocationID} // '') ne ($then->{InvocationID} // '');
        return;
    }
    my $how = { 1 => 'exit code', 2 => 'signal', 3 => 'signal' }->{ $then->{ExecMainCode} // '' };
    my $why = "it is $state, with the result " . ($then->{Result} // 'unknown');
    return $how && $then->{ExecMainStatus} ? "$why and $how $then->{ExecMainStatus}" : $why;
}

sub unit_restart {
    my ($args, $config) = @_;
    my $unit = $args->{unit};
    my $what = "$unit was not restarted";
    must_be_listed_unit($args, 'restart', $config, $what);
    my $target = reachable_target($args, $what);
    return record_dry_run("$target->{name}:", ['systemctl', 'restart', '--', $unit], {}) if $DRY_RUN;
    return once_for_run(run_file($args, "unit+$unit+run"), $what, sub {
        my $ran = watched_script($target, $UNIT_RESTART, [$unit], $RESTART_WAIT, $what);
        must_have_unit($ran, $target, $unit, $what);
        my $why = why_not_active($ran);
        return { unit => $unit, active => flag(!defined $why), why => $why };
    });
}

sub unit_restart_probe {
    my ($args) = @_;
    return probe_of_run(run_file($args, "unit+$args->{unit}+run"), sub { $_[0]{active} });
}

sub unit_log {
    my ($args, $config) = @_;
    my $unit = $args->{unit};
    my $what = "the log of $unit was not read";
    must_be_listed_unit($args, 'log', $config, $what);
    my $target = reachable_target($args, $what);
    my $ran = watched_script($target, $UNIT_LOG, [$unit, $args->{lines}], $COMMAND_WAIT, $what);
    must_have_unit($ran, $target, $unit, $what);
    my $failure = { late => $ran->{end} eq 'late', cut => $ran->{end} eq 'flood', code => $ran->{exit}, out => '', err => '' };
    fault('refused', $what, "journalctl in $target->{name} failed: " . failure_reason($failure), "check it in $target->{name}") if !ok($failure);
    return { unit => $unit, output => output_of_watched($ran) };
}

$VERB{'unit.restart'} = {
    args => { vmid => [\&a_vmid, 1], mac => [\&a_mac, 0], run => [\&an_id, 1], unit => [\&a_unit, 1] },
    changes => sub { "unit-$_[0]{vmid}" }, run => \&unit_restart, probe => \&unit_restart_probe,
};
$VERB{'unit.log'} = { args => { vmid => [\&a_vmid, 1], unit => [\&a_unit, 1], lines => [a_count_up_to(200), 1] }, run => \&unit_log };

1;
