using Synod.Paxos;
using Synod.Paxos.Registers;
using Synod.Registers.Storage;

namespace Synod.Registers.Tests.Storage;

public class RegisterTableTests
{
    [Fact]
    public void An_unknown_register_holds_the_default_state()
    {
        var table = new RegisterTable();
        Assert.Equal(default, table.Find("a"u8));
        Assert.False(table.Remove("a"u8));
        Assert.False(table.TryNext([], inclusive: true, out _, out _));
        Assert.Equal((0, 0), (table.Count, table.Bytes));
    }

    [Fact]
    public void An_empty_value_is_not_the_same_as_no_value()
    {
        var table = new RegisterTable();
        var ballot = new Ballot(1, new NodeId(1), 1);
        table.Set("promised"u8, new RegisterState(ballot, Ballot.None, null));
        table.Set("accepted"u8, new RegisterState(ballot, ballot, new Value(Array.Empty<byte>())));
        Assert.Null(table.Find("promised"u8).AcceptedValue);
        Assert.Equal(0, table.Find("accepted"u8).AcceptedValue!.Value.Length);
    }

    [Fact]
    public void A_recent_key_is_not_taken_for_another_one_with_its_hash()
    {
        Assert.Equal(Crc32C.Of("vrsvxkqp"u8), Crc32C.Of("edknxurb"u8));
        var table = new RegisterTable();
        table.SetPromise("vrsvxkqp"u8, new Ballot(1, new NodeId(1), 1));
        Assert.True(table.TryView("vrsvxkqp"u8, out _));
        Assert.False(table.TryView("edknxurb"u8, out _));
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void A_recent_key_is_gone_after_its_removal(bool isEntryReused)
    {
        var table = new RegisterTable();
        var ballot = new Ballot(1, new NodeId(1), 1);
        table.SetPromise([], ballot);
        Assert.True(table.TryView([], out _));
        table.Remove([]);
        if (isEntryReused)
        {
            table.SetPromise("other"u8, ballot);
        }
        Assert.False(table.TryView([], out _));
    }

    [Fact]
    public void A_state_that_was_read_does_not_change_later()
    {
        var table = new RegisterTable();
        var ballot = new Ballot(1, new NodeId(1), 1);
        table.Set("k"u8, new RegisterState(ballot, ballot, Value.FromText("old")));
        var before = table.Find("k"u8);
        var next = ballot.NextFor(new NodeId(1), 1);
        table.Set("k"u8, new RegisterState(next, next, Value.FromText("new")));
        Assert.Equal("old", before.AcceptedValue.ToString());
        Assert.Equal("new", table.Find("k"u8).AcceptedValue.ToString());
    }

    [Fact]
    [Trait("Category", "Slow")]
    public void A_small_register_needs_so_little_memory_that_ten_million_fit_into_4_GB()
    {
        const int Registers = 500_000;
        const int BytesEachMax = 250; // The rest of 400 is for the runtime, the journal and the connections.
        var ballot = new Ballot(1, new NodeId(1), 1);
        var state = new RegisterState(ballot, ballot, new Value(new byte[64 + 48])); // With version and outcomes.
        var (key, random) = (new byte[16], new Random(1));
        var before = GC.GetAllocatedBytesForCurrentThread();
        var table = new RegisterTable();
        while (table.Count < Registers)
        {
            random.NextBytes(key);
            table.Set(key, state);
        }
        Assert.InRange((GC.GetAllocatedBytesForCurrentThread() - before) / Registers, 128, BytesEachMax);
    }

    [Theory]
    [Trait("Category", "Slow")]
    [InlineData(1)]
    [InlineData(2)]
    [InlineData(3)]
    [InlineData(4)]
    public void Random_changes_have_the_result_of_a_sorted_dictionary(int seed)
    {
        var random = new Random(seed);
        var table = new RegisterTable();
        var model = new SortedDictionary<byte[], RegisterState>(RandomRegisters.KeyOrder);
        for (var step = 0; step < 60_000; step++)
        {
            var key = RandomRegisters.Key(random);
            // The table grows and shrinks several times.
            if (random.Next(100) < (step / 12_000 % 2 == 0 ? 80 : 25))
            {
                var state = RandomRegisters.State(random, (ulong)step + 1);
                table.Set(key, state);
                model[key] = state;
            }
            else
            {
                Assert.Equal(model.Remove(key), table.Remove(key));
            }
            var other = RandomRegisters.Key(random);
            Assert.Equal(model.GetValueOrDefault(other), table.Find(other));
            Assert.Equal(model.Count, table.Count);
            if (step % 3000 == 0)
            {
                RandomRegisters.AssertEqual(model, table);
                AssertNext(model, table, other);
            }
        }
        foreach (var key in model.Keys)
        {
            Assert.True(table.Remove(key));
        }
        Assert.Equal((0, 0), (table.Count, table.Bytes));
    }

    private static void AssertNext(
        SortedDictionary<byte[], RegisterState> model, RegisterTable table, byte[] from)
    {
        foreach (var inclusive in (bool[])[true, false])
        {
            var least = inclusive ? 0 : 1;
            var expected = model.Keys.FirstOrDefault(key => key.AsSpan().SequenceCompareTo(from) >= least);
            Assert.Equal(expected is not null, table.TryNext(from, inclusive, out var key, out var state));
            Assert.Equal(expected ?? [], key.ToArray());
            Assert.Equal(expected is null ? default : model[expected], state);
        }
    }
}
