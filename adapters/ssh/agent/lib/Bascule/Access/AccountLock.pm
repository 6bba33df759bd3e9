package Bascule::Access::AccountLock;

# The lock of an account whose access has ended.
# sshd refuses every login and tunnel of an account whose shell does not exist, and nothing that runs notices it. A real
# nologin would leave tunnels open, and an expiry date would stop the account's cron jobs.

use strict;
use warnings;
use utf8;

use Bascule::Access::Homes qw(set_keys_aside);
use Bascule::Exporter qw(import);
use Bascule::Guests::Running qw(must_inside);

our @EXPORT_OK = qw(has_our_lock lock_account own_shell reopen_account);

# The name of the missing shell holds the account's own: /bascule-locked/bin/bash/nologin.
my $SHELL  = qr{(?:/[A-Za-z0-9_./+-]{1,150})?}x;
my $LOCKED = qr{\A/bascule-locked($SHELL)/nologin\z}x;

sub has_our_lock {
    my ($user) = @_;
    return $user->{shell} =~ $LOCKED ? 1 : 0;
}

# Returns the shell that the account has without our lock.
sub own_shell {
    my ($user) = @_;
    return $user->{shell} =~ $LOCKED ? $1 : $user->{shell};
}

# A shell whose name cannot be kept may have been meant to keep people out, so it comes back as one that does.
sub lock_account {
    my ($vmid, $user, $what) = @_;
    my $shell = $user->{shell} =~ /\A($SHELL)\z/x ? $1 : '/bin/false';
    must_inside($vmid, ['usermod', '--shell', "/bascule-locked$shell/nologin", '--', $user->{name}], { changes => 1 }, $what);
    return;
}

# The keys go first, so that those which were added by hand never work again.
sub reopen_account {
    my ($vmid, $user, $what) = @_;
    set_keys_aside($vmid, $user->{name}, $user->{home}, $what);
    must_inside($vmid, ['usermod', '--shell', own_shell($user), '--', $user->{name}], { changes => 1 }, $what);
    return;
}

1;
