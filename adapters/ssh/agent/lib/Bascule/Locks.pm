package Bascule::Locks;

# Locks, which keep two calls from changing the same thing.

use strict;
use warnings;
use utf8;

use Fcntl qw(LOCK_EX LOCK_NB O_CREAT O_NOFOLLOW O_RDWR);
use Time::HiRes ();

use Bascule::Answers qw(fault);
use Bascule::Exporter qw(import);
use Bascule::Node::Files qw(own_folder);
use Bascule::Settings qw($LOCKS);

our @EXPORT_OK = qw(is_busy with_lock);

# The lock allows one change at a time per guest on this node, also between two callers.
sub with_lock {
    my ($name, $work) = @_;
    own_folder($LOCKS);
    sysopen my $lock, "$LOCKS/$name", O_RDWR | O_CREAT | O_NOFOLLOW, oct 600
      or fault('unavailable', 'nothing was done', "no lock for $name: $!", "look at $LOCKS");
    my $end = Time::HiRes::time() + 20;
    until (flock $lock, LOCK_EX | LOCK_NB) {
        fault('conflict', 'nothing was done', "another call is changing $name", 'try again in a moment') if Time::HiRes::time() > $end;
        Time::HiRes::sleep(0.05);
    }
    my @result = $work->();
    close $lock or fault('unavailable', 'nothing was done', "the lock of $name: $!", 'try again');
    return $result[0];
}

sub is_busy {
    my ($name) = @_;
    sysopen my $lock, "$LOCKS/$name", O_RDWR | O_NOFOLLOW or return 0;
    return !flock $lock, LOCK_EX | LOCK_NB;
}

1;
