package Bascule::Access::Expiry;

# When a line ends, for the container's own sshd.
# Requests and answers give the expiry in UTC. sshd reads that (`…Z`) since OpenSSH 9.1; older ones, as in Debian 11 and
# Ubuntu 22.04, ignore such a line and know only the container's local time.

use strict;
use warnings;
use utf8;

use POSIX ();

use Bascule::Answers qw(fault);
use Bascule::Exporter qw(import);
use Bascule::Guests::Config qw($KIND $NOUN);
use Bascule::Guests::Inside qw(script_argv);
use Bascule::Guests::Running qw(inside must_inside);

our @EXPORT_OK = qw(expiry_in_utc localize_expiry must_support_expiry);

# Each reads times, one a line, in forms that both GNU and BusyBox take.
my $TO_LOCAL_TIME = <<'END';
while read -r time; do seconds=$(TZ=UTC0 date -d "$time" +%s) && date -d "@$seconds" +%Y%m%d%H%M%S || exit; done
END
my $TO_SECONDS = <<'END';
while read -r time; do date -d "$time" +%s || exit; done
END

# Returns 8004 for version 8.4, or nothing without an sshd. Old ones do not know -V, but their usage text has the version
# too.
sub sshd_version {
    my ($vmid) = @_;
    my $said = inside($vmid, ['sshd', '-V'], { wait => 10 });
    return "$said->{err}$said->{out}" =~ /OpenSSH_([0-9]{1,3})[.]([0-9]{1,3})/x ? $1 * 1000 + $2 : ();
}

sub must_support_expiry {
    my ($vmid, $what) = @_;
    my $version = sshd_version($vmid) // return 1;
    fault('conflict', $what, "the sshd of $KIND $vmid is older than OpenSSH 7.7, so no key in it would expire by itself", "update openssh-server in the $NOUN")
      if $version < 7007;
    return $version >= 9001;
}

# Converts the expiry of these lines to the container's local time, if its sshd needs that.
sub localize_expiry {
    my ($vmid, $what, @lines) = @_;
    my $option = qr/expiry-time="([0-9]{8})([0-9]{0,6})Z"/x;
    return @lines if !(grep { $_ =~ $option } @lines) || must_support_expiry($vmid, $what);
    my @asked = map { $_ =~ $option ? dashed_time("$1$2") : () } @lines;
    my $there = must_inside($vmid, [script_argv('date', $TO_LOCAL_TIME)], { stdin => join "\n", @asked, '' }, $what);
    my @local = $there->{out} =~ /([0-9]{14})\n/gx;
    fault('refused', $what, "date in $KIND $vmid does not answer with its local time", "check it inside the $NOUN") if @local != @asked;
    return map { $_ =~ $option ? s/$option/'expiry-time="' . shift(@local) . q{"}/erx : $_ } @lines;
}

# Converts the expiry of our keys back to UTC. A value that is no valid time stays as it is.
sub expiry_in_utc {
    my ($vmid, @keys) = @_;
    my $option = qr/expiry-time="([0-9]{8})([0-9]{0,6})"/x;
    my @ours = grep { $_->{marker} && $_->{options} =~ $option } @keys or return @keys;
    my $asked = join '', map { $_->{options} =~ $option ? dashed_time("$1$2") . "\n" : () } @ours;
    my @times = inside($vmid, [script_argv('date', $TO_SECONDS)], { stdin => $asked })->{out} =~ /([0-9]{1,12})\n/gx;
    return @keys if @times != @ours;
    for my $key (@ours) {
        my $utc = POSIX::strftime('%Y%m%d%H%M%S', gmtime shift @times);
        $key->{options} =~ s/$option/expiry-time="${utc}Z"/x;
    }
    return @keys;
}

# Turns 202701131802 into 2027-01-13 18:02:00.
sub dashed_time {
    my ($time) = @_;
    return sprintf '%s-%s-%s %s:%s:%s', unpack 'A4A2A2A2A2A2', "${time}000000";
}

1;
