package Bascule::Updates::Needrestart;

# needrestart, where somebody has installed it: what still runs old code.
# It looks at every process, so it is asked at a refresh and after an installation, and its answer is kept for that boot.

use strict;
use warnings;
use utf8;

use Bascule::Answers qw(false flag one_line unreadable);
use Bascule::Commands qw(command failure_reason ok);
use Bascule::Exporter qw(import);
use Bascule::Settings qw(%PROGRAM $ROOT);
use Bascule::Updates::Kernels qw(boot_id running_kernel uptime);
use Bascule::Updates::Records qw(read_update_record write_update_record);
use Bascule::Workers qw(run_in_workers);

our @EXPORT_OK = qw(needrestart_answer note_needrestart renew_needrestart unknown_needrestart);

$PROGRAM{needrestart} = '/usr/sbin/needrestart';
our $NEEDRESTART_WAIT = 45;

# Returns whether that file was written after the boot.
sub is_newer_than_boot {
    my ($path) = @_;
    my ($changed) = command('stat', ['-c', '%Z', "$ROOT$path"])->{out} =~ /\A(\d+)$/x;
    return defined $changed && $changed > time - uptime();
}

# A verdict counts only for what was installed since the boot. Microcode that the node has failed to load once would
# otherwise reboot it at every update. Its verdict on another release of the kernel never counts, since it knows no pin.
sub needrestart_reboot_reasons {
    my ($out) = @_;
    my @reasons;
    push @reasons, grep { is_newer_than_boot("/var/lib/dpkg/info/$_.list") } qw(amd64-microcode intel-microcode) if $out =~ /^NEEDRESTART-UCSTA:[ ]2$/mx;
    my ($running) = running_kernel() =~ /\A([\w.+~-]+)\z/x;
    push @reasons, "a new build of kernel $running" if $out =~ /^NEEDRESTART-KSTA:[ ]2$/mx && is_newer_than_boot("/boot/vmlinuz-$running");
    return \@reasons;
}

sub ask_needrestart {
    # Batch mode never restarts and never asks, whatever the config says.
    my $said = command('needrestart', [qw(-b -r l)], { wait => $NEEDRESTART_WAIT });
    unreadable(failure_reason({ %{$said}, out => '' })) if !ok($said);
    unreadable('it gave no answer in batch mode') if $said->{out} !~ /^NEEDRESTART-VER:[ ]/mx;
    # The instance of a unit may be the id of a guest, which not everybody may see.
    my %services = map { one_line(s/@.*(?=[.]service\z)/@/rx) => 1 } grep { !/\Abascule-update-/x } $said->{out} =~ /^NEEDRESTART-SVC:[ ](.+)$/mgx;
    return {
        services     => [sort keys %services],
        oldMicrocode => flag(scalar $said->{out} =~ /^NEEDRESTART-UCSTA:[ ]2$/mx),
        rebootFor    => needrestart_reboot_reasons($said->{out}),
        failed       => undef,
    };
}

sub unknown_needrestart {
    my ($why) = @_;
    return { services => [], oldMicrocode => false(), rebootFor => [], failed => $why };
}

sub note_needrestart {
    my ($answer) = @_;
    return write_update_record('needrestart', { %{$answer}, bootId => boot_id() });
}

# It runs in a worker, since it hangs beyond any signal on a library that lies on a dead share.
sub renew_needrestart {
    return if !-x $PROGRAM{needrestart};
    my $asked = run_in_workers({ needrestart => \&ask_needrestart }, $NEEDRESTART_WAIT + 5)->{needrestart};
    return note_needrestart($asked->{facts} // unknown_needrestart($asked->{why}));
}

# Returns undef if needrestart is not installed, or has not been asked since the boot.
sub needrestart_answer {
    return if !-x $PROGRAM{needrestart};
    my $answer;
    eval { $answer = read_update_record('needrestart'); 1 } or return unknown_needrestart('its last answer cannot be read');
    return $answer && delete $answer->{bootId} eq boot_id() ? $answer : undef;
}

1;
