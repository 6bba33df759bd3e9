package Bascule::Scripts::Site;

# script.run: a script of the site, as its entry in siteScripts allows it.

use strict;
use warnings;
use utf8;

use Digest::SHA ();

use Bascule::Answers qw(bad_input false fault true);
use Bascule::Commands qw($DRY_RUN failure_reason ok record_dry_run);
use Bascule::Config::Allowances qw(
    $ALLOWANCE_NAME $MOST_ARGUMENTS $MOST_SECONDS allowances allowed_value is_among_guests not_listed
);
use Bascule::Fields qw(a_count_up_to a_mac a_script a_text a_vmid an_id is_number);
use Bascule::Registry qw(%VERB);
use Bascule::Scripts::Targets qw(
    once_for_run output_of_watched permit_name probe_of_run reachable_target run_file shell_in_target watched_script
);

sub a_script_name {
    my ($name, $value) = @_;
    return a_text($name, $value, $ALLOWANCE_NAME, 'the name of a script');
}

# The values stay tainted until allowed_value has held them against their entry.
sub some_values {
    my ($name, $value) = @_;
    bad_input("$name is not a list of at most $MOST_ARGUMENTS texts")
      if ref $value ne 'ARRAY' || @{$value} > $MOST_ARGUMENTS || grep { !defined || ref || is_number($_) } @{$value};
    return $value;
}

sub script_run {
    my ($args, $config) = @_;
    my ($name, $vmid, $seconds) = @{$args}{qw(name vmid seconds)};
    my $what  = "the script $name was not run";
    my $lists = allowances($config);
    my ($entry) = grep { $_->{name} eq $name } @{ $lists->{siteScripts} };
    not_listed($what, "this node does not list the script $name", grep { /\AsiteScripts(?:[ ]|\S+[ ][(]\Q$name\E[)])/x } @{ $lists->{faults} }) if !$entry;
    my $sum = Digest::SHA::sha256_hex($args->{script});
    not_listed($what, "the script $name has changed since this node listed it: its SHA-256 is $sum, not $entry->{sha256}") if $sum ne $entry->{sha256};
    not_listed($what, "this node does not allow $name on the node itself") if !defined $vmid && !$entry->{node};
    not_listed($what, "this node does not allow $name in guest $vmid") if defined $vmid && !is_among_guests($entry, $vmid);
    not_listed($what, "this node allows $name $entry->{seconds} s, not $seconds") if $seconds > $entry->{seconds};
    my ($wanted, $given) = (scalar @{ $entry->{args} }, scalar @{ $args->{values} });
    not_listed($what, "this node lists $name with $wanted values, not $given") if $wanted != $given;
    my @values = map { allowed_value($entry->{args}[$_], $args->{values}[$_], $what) } 0 .. $wanted - 1;
    my $target = { %{ reachable_target($args, $what) }, permit => permit_name($args) };
    return record_dry_run("$target->{name}:", [$name, @values], { stdin => $args->{script} }) if $DRY_RUN;
    return once_for_run(run_file($args, "script+$name+run"), $what, sub {
        my $ran = watched_script($target, $args->{script}, \@values, $seconds, $what);
        return { sha256 => $sum, %{$ran}{qw(end exit seconds)}, output => output_of_watched($ran) };
    });
}

sub script_run_probe {
    my ($args) = @_;
    return probe_of_run(run_file($args, "script+$args->{name}+run"), sub { ($_[0]{exit} // 1) == 0 });
}

# Only a script that this node has begun and still watches is stopped. The call that runs it answers how it ended.
sub script_run_stop {
    my ($args) = @_;
    return { running => false() } if script_run_probe($args)->{state} ne 'running';
    my $what   = "the script $args->{name} was not stopped";
    my $target = reachable_target($args, $what);
    my @words  = ('-c', 'rm -f /run/bascule.*/"$1" /dev/shm/bascule.*/"$1"', 'bascule-stop', permit_name($args));
    my $said   = shell_in_target($target, \@words, { stdin => "\n", wait => 20, limit => 65_536 });
    fault('unavailable', $what, $said->{lost} // failure_reason($said), "check it in $target->{name}") if !ok($said);
    return { running => true() };
}

# The lock is not the guest's own, so that a long script does not hold up the end of somebody's access.
$VERB{'script.run'} = {
    args => {
        vmid => [\&a_vmid, 0], mac => [\&a_mac, 0], run => [\&an_id, 1], name => [\&a_script_name, 1], script => [\&a_script, 1],
        values => [\&some_values, 1], seconds => [a_count_up_to($MOST_SECONDS), 1],
    },
    changes => sub { 'script-' . ($_[0]{vmid} // 'node') }, run => \&script_run, probe => \&script_run_probe,
    stop => \&script_run_stop,
};

1;
