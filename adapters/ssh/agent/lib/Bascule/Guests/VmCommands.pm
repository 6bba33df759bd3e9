package Bascule::Guests::VmCommands;

# Commands in a VM, for the verbs of accounts, keys and files.

use strict;
use warnings;
use utf8;

use MIME::Base64 ();

use Bascule::Answers qw(fault one_line);
use Bascule::Commands qw(failure_reason ok);
use Bascule::Exporter qw(import);
use Bascule::Guests::Agent qw($AGENT_INPUT agent_answer ask_agent through_agent);
use Bascule::Log qw(%CALL);
use Bascule::Registry qw(%VERB);
use Bascule::Settings qw($COMMAND_OUTPUT $COMMAND_WAIT);

our @EXPORT_OK = qw(inside_vm);

our $IN_VM = <<'END_OF_IN_VM';
#include invm.sh
END_OF_IN_VM

# The agent writes every command line to the VM's log, which has no use for the comments.
$IN_VM =~ s/^\#.*\n//gmx;

my $BY_HAND = 'do this in the VM by hand';
my %UNFIT   = (
    windows => ['it runs Windows, and this works only in Linux',  $BY_HAND],
    system  => ['it does not run Linux',                          $BY_HAND],
    tools   => ['it lacks base64, timeout or another basic tool', 'install coreutils in the VM'],
    user    => ['its guest agent does not run as root',           'run qemu-guest-agent as root in the VM'],
    selinux => ['SELinux confines its guest agent, which may not touch accounts or files', $BY_HAND],
);

# Returns what inside does. Without a result it ends the call, so that no caller takes silence for "it is not there".
sub inside_vm {
    my ($vmid, $argv, $opt) = @_;
    fault('internal', 'nothing was done', 'a guest agent takes no stream, and at most 1 MiB', 'report this')
      if $opt->{more} || $opt->{take} || length($opt->{stdin} // '') > $AGENT_INPUT;
    my $wait  = $opt->{wait}  || $COMMAND_WAIT;
    my $limit = $opt->{limit} || $COMMAND_OUTPUT;
    my @words = map { s/([^\x20-\x5b\x5d-\x7e])/sprintf '\\0%03o', ord $1/gerx } @{$argv};
    my $said  = through_agent($vmid, ['/bin/sh', '-c', $IN_VM, 'bascule', $limit + 1, $wait, @words],
        { stdin => $opt->{stdin}, wait => $wait + 10, limit => 2 * $limit + 65_536 });
    must_be_fit($vmid, $said) if !$CALL{commands_in_vm}++;
    my ($err, $code) = ok($said) ? $said->{err} =~ /\A(.*)\nbascule[ ]exit[ ]([0-9]{1,3})\n\z/xs : ();
    no_result_from_vm($vmid, $argv->[0], $said) if !defined $code;
    my $out = MIME::Base64::decode_base64($said->{out});
    my $cut = length $out > $limit;
    # All that a guest says stays tainted, although the JSON parser and the pattern have dropped that.
    my $taint = substr $^X, 0, 0;
    return {
        code => $cut ? undef : $code + 0, late => $code == 124, cut => $cut,
        out  => substr($out, 0, $limit) . $taint, err => $err . $taint,
    };
}

# The first command of a call shows whether anything can be done in this VM.
sub must_be_fit {
    my ($vmid, $said) = @_;
    my ($how, $cause) = $said->{out} =~ /\Abascule[ ](unfit|unstarted)[ ](.*)/x or return;
    my $what = "VM $vmid was not changed";
    if ($how eq 'unstarted') {
        my $system = agent_answer(ask_agent($vmid, 'get-osinfo', 65_536));
        $cause = 'windows' if ($system->{id} // '') eq 'mswindows';
    }
    fault('conflict', $what, @{ $UNFIT{$cause} }) if $UNFIT{$cause};
    return fault('conflict', $what, 'its guest agent cannot start /bin/sh: ' . one_line($cause),
        'check the agent in the VM: journalctl -u qemu-guest-agent');
}

sub no_result_from_vm {
    my ($vmid, $program, $said) = @_;
    my $cause = $said->{out} =~ /\Abascule[ ]unstarted[ ](.*)/xs ? one_line($1) : $said->{lost};
    my $why   = "no result of $program came back: " . ($cause // failure_reason({ %{$said}, out => '' }));
    my $next  = 'check the agent in the VM (systemctl status qemu-guest-agent), then ask again';
    my $may_have_changed = $CALL{mode} eq 'run' && $VERB{ $CALL{verb} }{changes};
    fault('in-doubt', "the result in VM $vmid is UNKNOWN", $why, $next) if $may_have_changed;
    return fault('unavailable', "VM $vmid was not read", $why, $next);
}

1;
