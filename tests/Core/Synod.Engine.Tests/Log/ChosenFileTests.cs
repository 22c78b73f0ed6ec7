using Synod.Contracts;
using Synod.Engine.Log;
using Synod.Paxos;
using Synod.Paxos.Multi;
using Synod.Storage.Disks;

namespace Synod.Engine.Tests;

/// <summary>
/// The file of what leaders last stated to be chosen: kept per ballot, and never believed when it is damaged.
/// </summary>
public sealed class ChosenFileTests
{
    private static readonly DataIdentity Identity = new(7);

    [Fact]
    public void The_last_statement_of_each_ballot_is_found_again()
    {
        var bytes = new MemoryFile();
        var file = new ChosenFile(bytes, Identity);
        Assert.Empty(file.Statements);
        file.Write(Of(3, 10));
        file.Write(Of(3, 12));
        file.Write(Of(4, 13));
        Assert.Equal([Of(3, 12), Of(4, 13)], new ChosenFile(bytes, Identity).Statements);
    }

    [Fact]
    public void After_a_restart_a_new_ballot_takes_the_place_of_the_oldest_one()
    {
        var bytes = new MemoryFile();
        for (var round = 1UL; round <= 40; round++)
        {
            new ChosenFile(bytes, Identity).Write(Of(round, round)); // A restart between any two.
        }
        var rounds = new ChosenFile(bytes, Identity).Statements.Select(s => s.Ballot.Round).Order().ToArray();
        Assert.Equal(40UL, rounds[^1]);
        Assert.Equal(Enumerable.Range(0, rounds.Length).Select(i => 40UL - (ulong)(rounds.Length - 1 - i)), rounds);
    }

    [Fact]
    public void A_damaged_entry_and_one_of_another_directory_do_not_count()
    {
        var bytes = new MemoryFile();
        var file = new ChosenFile(bytes, Identity);
        file.Write(Of(3, 10));
        file.Write(Of(4, 11));
        Assert.Empty(new ChosenFile(bytes, new DataIdentity(8)).Statements);
        bytes.Content[32 * 1] ^= 1; // The first statement is in the second place.
        Assert.Equal([Of(4, 11)], new ChosenFile(bytes, Identity).Statements);
    }

    [Fact]
    public void A_failed_write_is_told_and_a_later_one_heals_it()
    {
        var bytes = new MemoryFile { Error = "no space" };
        var file = new ChosenFile(bytes, Identity);
        file.Write(Of(3, 10));
        Assert.Equal("no space", file.Trouble);
        bytes.Error = null;
        file.Write(Of(3, 11));
        Assert.Null(file.Trouble);
    }

    private static Chosen Of(ulong round, ulong upTo) => new(new Ballot(round, new NodeId(2), 1), new Slot(upTo));

    private sealed class MemoryFile : IUnsyncedFile
    {
        public byte[] Content { get; } = new byte[ChosenFile.Bytes];

        public string? Error { get; set; }

        public int Read(Span<byte> into)
        {
            Content.CopyTo(into);
            return Content.Length;
        }

        public string? Write(long offset, ReadOnlySpan<byte> bytes)
        {
            if (Error is null)
            {
                bytes.CopyTo(Content.AsSpan((int)offset));
            }
            return Error;
        }
    }
}
