using Synod.Contracts.Messages;
using Synod.Engine.Log;
using Synod.Paxos;
using Synod.Storage.Snapshots;

namespace Synod.Engine.Tests;

public sealed class ClientSessionTableTests
{
    private const int OutcomesMax = ClientSessionTable.OutcomesMax;
    private const int BytesMax = ClientSessionTable.OutcomeBytesMax;

    private readonly SessionTable _table = new();
    private readonly ClientSession _session;

    public ClientSessionTableTests()
    {
        Assert.True(_table.Clients.TryOpen(5, new Slot(5)));
        _session = _table.Clients.Find(5)!;
    }

    [Fact]
    public void A_number_within_the_kept_range_runs_once_in_any_order()
    {
        foreach (var sequence in (ulong[])[3, OutcomesMax + 1, 2])
        {
            Assert.True(_session.TryBegin(sequence));
            Assert.False(_session.TryBegin(sequence));
        }
    }

    [Fact]
    public void A_number_below_the_kept_range_never_runs_and_has_no_outcome()
    {
        Run(1, [7]);
        Run(OutcomesMax, []);
        Assert.Equal([7], _session.OutcomeOf(1));
        Run(OutcomesMax + 2, []);
        Assert.Null(_session.OutcomeOf(1));
        Assert.False(_session.TryBegin(0));
        Assert.False(_session.TryBegin(1));
        Assert.False(_session.TryBegin(2)); // It may have run: the session cannot know any more.
        Assert.True(_session.TryBegin(3));
    }

    [Fact]
    public void A_number_far_ahead_is_taken_at_once()
    {
        Run(1, new byte[BytesMax]);
        Run(ulong.MaxValue, new byte[BytesMax]); // Without a bound on the loop this would never end.
        Assert.Equal(BytesMax, _session.OutcomeOf(ulong.MaxValue)!.Length);
        Assert.False(_session.TryBegin(2));
    }

    [Fact]
    public void The_oldest_outcomes_make_room_for_new_bytes_but_their_commands_do_not_run_again()
    {
        Run(1, new byte[BytesMax / 2]);
        Run(2, new byte[BytesMax / 2]);
        Run(3, new byte[1]);
        Assert.Null(_session.OutcomeOf(1));
        Assert.False(_session.TryBegin(1));
        Assert.Equal(BytesMax / 2, _session.OutcomeOf(2)!.Length);
        Run(4, new byte[BytesMax + 1]);
        Assert.Null(_session.OutcomeOf(4)); // It alone is too long, so the others stay.
        Assert.Equal([0], _session.OutcomeOf(3));
    }

    [Fact]
    public void A_full_table_replaces_only_the_session_that_was_idle_for_longest()
    {
        var slot = 6ul;
        while (_table.Clients.Count < ClientSessionTable.SessionsMax)
        {
            Assert.True(_table.Clients.TryOpen(slot, new Slot(slot++)));
        }
        _session.UsedAt = slot;
        Assert.False(_table.Clients.TryOpen(slot, new Slot(6 + ClientSessionTable.IdleSlotsMin - 1)));
        Assert.True(_table.Clients.TryOpen(slot, new Slot(6 + ClientSessionTable.IdleSlotsMin)));
        Assert.Equal(ClientSessionTable.SessionsMax, _table.Clients.Count);
        Assert.Null(_table.Clients.Find(6));
        Assert.NotNull(_table.Clients.Find(5)); // Opened earlier, but used later.
        Assert.NotNull(_table.Clients.Find(7));
    }

    [Fact]
    public void Written_sessions_are_read_back_and_damaged_ones_refused()
    {
        _table.Open(new NodeId(1), 77, new Slot(1), default);
        Run(1, [1, 2]);
        Run(OutcomesMax + 1, []);
        Run(9, new byte[BytesMax + 1]);
        _session.UsedAt = 99;
        var bytes = Written(_table);

        var read = Read(bytes)!;
        Assert.Equal(bytes, Written(read));
        var session = read.Clients.Find(5)!;
        Assert.Equal(99ul, session.UsedAt);
        Assert.Null(session.OutcomeOf(1));
        Assert.Empty(session.OutcomeOf(OutcomesMax + 1)!);
        Assert.False(session.TryBegin(9));
        Assert.True(session.TryBegin(8));

        _table.Clients.Close(5);
        var withoutClients = Written(_table).Length;
        for (var length = 0; length < bytes.Length; length++)
        {
            Assert.Equal(length == withoutClients, Read(bytes[..length]) is not null);
        }
    }

    [Fact]
    public void Without_client_sessions_a_snapshot_has_the_bytes_that_it_had_before_they_existed()
    {
        _table.Clients.Close(5);
        Assert.Equal(new byte[sizeof(uint)], Written(_table)); // The number of node sessions, and nothing else.
    }

    [Fact]
    public void The_largest_table_leaves_room_in_its_snapshot_chunk_for_the_sessions_of_nodes()
    {
        for (var slot = 6ul; _table.Clients.Count < ClientSessionTable.SessionsMax; slot++)
        {
            Assert.True(_table.Clients.TryOpen(slot, new Slot(slot)));
        }
        for (var id = 5ul; id < 5 + ClientSessionTable.SessionsMax; id++)
        {
            var session = _table.Clients.Find(id)!;
            for (var sequence = 1ul; sequence <= OutcomesMax; sequence++)
            {
                Assert.True(session.TryBegin(sequence));
                session.Keep(sequence, new byte[BytesMax / OutcomesMax]);
            }
        }
        Assert.InRange(
            Written(_table).Length, ClientSessionTable.SessionsMax * BytesMax, SnapshotChunk.PayloadBytesMax * 5 / 8);
    }

    private void Run(ulong sequence, byte[] outcome)
    {
        Assert.True(_session.TryBegin(sequence));
        _session.Keep(sequence, outcome);
    }

    private static byte[] Written(SessionTable table)
    {
        var writer = new ByteWriter();
        table.Write(writer);
        return writer.Span.ToArray();
    }

    private static SessionTable? Read(byte[] bytes)
    {
        var reader = new ByteReader(bytes);
        return SessionTable.Read(ref reader);
    }
}
