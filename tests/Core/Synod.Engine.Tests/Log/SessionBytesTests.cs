using Synod.Contracts.Messages;
using Synod.Engine.Log;
using Synod.Paxos;

namespace Synod.Engine.Tests;

/// <summary>The sessions of nodes in a snapshot, and the limits of their table.</summary>
public sealed class SessionBytesTests
{
    private const uint Words = SessionTable.Window / 64;

    private readonly SessionTable _table = new();

    [Fact]
    public void A_table_from_a_snapshot_skips_exactly_the_commands_that_have_run()
    {
        ulong[] done = [10, 63, 64, 200, 4000, SessionTable.Window - 1, SessionTable.Window + 9];
        _table.Open(new NodeId(3), 77, new Slot(5), "about"u8);
        Array.ForEach(done, sequence => Judge(_table, sequence, answeredBelow: 10));
        var bytes = new ByteWriter();
        _table.Write(bytes);

        var read = Read(bytes.Memory)!;

        var skipped = Enumerable.Range(9, SessionTable.Window + 2).Select(static sequence => (ulong)sequence)
            .Where(sequence => Judge(read, sequence, answeredBelow: 1) == SessionVerdict.Skip);
        Assert.Equal([9, .. done, SessionTable.Window + 10], skipped);
        Assert.Equal((77UL, 5), (read.NonceOf(new NodeId(3)), read.AnnouncementOf(new NodeId(3)).Length));
        Assert.All(Enumerable.Range(0, bytes.Length), length => Assert.Null(Read(bytes.Memory[..length])));
    }

    [Theory]
    [InlineData(1023, 6, 1, Words - 1, true)]
    [InlineData(1024, 6, 1, 0, false)]
    [InlineData(0, 6, 1, 0, false)]
    [InlineData(3, 6, 1, 0, true)]
    [InlineData(2, 6, 1, 0, false)]
    [InlineData(3, 0, 1, 0, false)]
    [InlineData(3, 6, 0, 0, false)]
    [InlineData(3, 6, 1, Words, false)]
    public void An_impossible_session_is_refused(uint node, ulong id, ulong answeredBelow, uint word, bool isRead)
    {
        var bytes = new ByteWriter();
        bytes.U32(2);
        Write(2, 5, 1, 0);
        Write(node, id, answeredBelow, word);

        Assert.Equal(isRead, Read(bytes.Memory) is not null);

        void Write(uint number, ulong session, ulong below, uint at)
        {
            bytes.U32(number);
            bytes.U64(session);
            bytes.U64(77);
            bytes.U64(below);
            bytes.Bytes([]);
            bytes.U32(1);
            bytes.U32(at);
            bytes.U64(1);
        }
    }

    [Theory]
    [InlineData(0, 0)]
    [InlineData(1023, 5)]
    [InlineData(1024, 0)]
    public void Only_a_possible_node_gets_a_session(uint number, ulong session)
    {
        var (node, next) = (new NodeId(number), new NodeId(number + 1));

        Assert.Equal((session, session), (_table.Open(node, 77, new Slot(5), default), _table.SessionOf(node)));
        Assert.Equal((0UL, 0UL, 0), (_table.SessionOf(next), _table.NonceOf(next), _table.AnnouncementOf(next).Length));
    }

    [Theory]
    [InlineData(3)]
    [InlineData(SessionTable.Window + 1)]
    [InlineData(SessionTable.Window + 2)]
    public void An_answered_command_does_not_hide_the_one_that_takes_its_place_in_the_window(ulong answeredBelow)
    {
        _table.Open(new NodeId(1), 77, new Slot(5), default);
        Judge(_table, 2, answeredBelow: 1);

        Assert.Equal(SessionVerdict.Run, Judge(_table, SessionTable.Window + 2, answeredBelow));
    }

    [Fact]
    public void The_session_of_a_removed_member_runs_nothing()
    {
        _table.Open(new NodeId(3), 77, new Slot(4), default);
        _table.Open(new NodeId(4), 77, new Slot(5), default);

        _table.KeepMembersOf(Configuration.OfMajority(3));

        Assert.Equal((4UL, SessionVerdict.Skip), (_table.SessionOf(new NodeId(3)), Judge(_table, 1, answeredBelow: 1)));
    }

    private static SessionVerdict Judge(SessionTable table, ulong sequence, ulong answeredBelow) =>
        table.Judge(new CommandEnvelope(EnvelopeKind.Command, Session: 5, sequence, answeredBelow));

    private static SessionTable? Read(ReadOnlyMemory<byte> bytes)
    {
        var reader = new ByteReader(bytes);
        return SessionTable.Read(ref reader);
    }
}
