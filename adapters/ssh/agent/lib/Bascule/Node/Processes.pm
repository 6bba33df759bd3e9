package Bascule::Node::Processes;

# The processes of the node.

use strict;
use warnings;
use utf8;

use Bascule::Exporter qw(import);
use Bascule::Node::Files qw(folder_names);
use Bascule::Settings qw($ROOT);

our @EXPORT_OK = qw(process_file processes);

# The text is empty if the process has ended.
sub process_file {
    my ($pid, $name) = @_;
    open my $file, '<', "$ROOT/proc/$pid/$name" or return '';
    my $text = join '', readline $file;
    return close($file) ? $text : '';
}

# Returns pid, name, state and parent of each process.
sub processes {
    my @all;
    for my $pid (map { /\A([0-9]+)\z/x } folder_names('/proc')) {
        my ($name, $state, $parent) = process_file($pid, 'stat') =~ /\A[0-9]+[ ][(](.*)[)][ ](\S)[ ]([0-9]+)[ ]/sx or next;
        push @all, { pid => $pid, name => $name, state => $state, parent => $parent };
    }
    return @all;
}

1;
