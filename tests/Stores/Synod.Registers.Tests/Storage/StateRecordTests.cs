using Synod.Contracts.Messages;
using Synod.Paxos;
using Synod.Paxos.Registers;
using Synod.Registers.Expiry;
using Synod.Registers.Membership;
using Synod.Registers.Storage;

namespace Synod.Registers.Tests.Storage;

public class StateRecordTests
{
    private static readonly Ballot Low = new(3, new NodeId(1), 1);
    private static readonly Ballot High = new(4, new NodeId(1), 1);

    [Fact]
    public void A_record_holds_states_removals_and_what_is_part_of_the_carry()
    {
        var table = new RegisterTable();
        table.Set("gone"u8, new RegisterState(Low, Ballot.None, null));
        var writer = new ByteWriter();
        var promised = new RegisterState(High, Ballot.None, null);
        var accepted = new RegisterState(High, Low, Value.FromText("v"));
        StateRecordCodec.WriteState(writer, "a"u8, promised);
        StateRecordCodec.WriteState(writer, ""u8, accepted);
        StateRecordCodec.WriteRemoved(writer, "gone"u8);
        StateRecordCodec.WriteMark(writer, 70_000);
        StateRecordCodec.WriteFloor(writer, 5);
        StateRecordCodec.WriteRunningTime(writer, 7);
        StateRecordCodec.WriteMembership(writer, new MembershipState(5, 6, 4));
        var carry = new RegisterCarry(10, 20, 30, 0, new MembershipState(1, 9, 1));
        Assert.True(StateRecordCodec.TryApply(writer.Memory, table, new ExpiryClock(0), ref carry));
        Assert.Equal(new RegisterCarry(70_000, 20, 30, 7, new MembershipState(5, 9, 4)), carry); // None of them ever falls.
        Assert.Equal((2, promised, accepted), (table.Count, table.Find("a"u8), table.Find(""u8)));
    }

    /// <summary>
    /// Builds without the ballot mark know the entries 1 to 7 and the carries 1 to 3. They would break the promises
    /// that only the mark covers.
    /// </summary>
    [Fact]
    public void Earlier_builds_cannot_read_the_mark_but_their_marks_are_read()
    {
        var (entry, carried) = (new ByteWriter(), new ByteWriter());
        StateRecordCodec.WriteMark(entry, 70_000);
        new RegisterCarry(70_000, 0, 0).Write(carried);
        Assert.True(entry.Span[0] > 7);
        Assert.True(carried.Span[0] > 3);
        var carry = default(RegisterCarry);
        Assert.True(StateRecordCodec.TryApply((byte[])[2, .. entry.Span[1..]], null, new ExpiryClock(0), ref carry));
        Assert.True(RegisterCarry.TryRead((byte[])[3, .. carried.Span[1..]], out var version3));
        Assert.Equal((70_000UL, 70_000UL), (carry.Mark, version3.Mark));
    }

    [Fact]
    public void Impossible_states_are_refused()
    {
        Assert.False(Applies(new RegisterState(default, Ballot.None, null)));
        Assert.False(Applies(new RegisterState(Low, High, Value.FromText("v"))));
        Assert.False(Applies(new RegisterState(High with { Round = Ballot.RoundMax + 1 }, Ballot.None, null)));
        Assert.False(Applies(new RegisterState(High with { Incarnation = 0 }, Ballot.None, null)));
        Assert.True(Applies(new RegisterState(High, Low, Value.FromText("v"))));

        static bool Applies(in RegisterState state)
        {
            var writer = new ByteWriter();
            StateRecordCodec.WriteState(writer, "key"u8, state);
            var carry = default(RegisterCarry);
            return StateRecordCodec.TryApply(writer.Memory, new RegisterTable(), new ExpiryClock(0), ref carry);
        }
    }

    [Fact]
    [Trait("Category", "Slow")]
    public void Damaged_records_are_refused_or_applied_but_never_throw()
    {
        var random = new Random(6);
        var table = new RegisterTable();
        var expiries = new ExpiryClock(0);
        var refused = 0;
        for (var round = 0; round < 50_000; round++)
        {
            var writer = new ByteWriter();
            for (var i = random.Next(1, 4); i > 0; i--)
            {
                StateRecordCodec.WriteState(
                    writer, RandomRegisters.Key(random), RandomRegisters.State(random, (ulong)round + 1));
                StateRecordCodec.WriteRemoved(writer, RandomRegisters.Key(random));
                StateRecordCodec.WriteMark(writer, 1);
                StateRecordCodec.WriteRunningTime(writer, 1);
            }
            var record = writer.Span.ToArray();
            for (var i = random.Next(1, 5); i > 0; i--)
            {
                record[random.Next(record.Length)] = (byte)(random.Next(2) == 0 ? random.Next(256) : random.Next(5));
            }
            var carry = default(RegisterCarry);
            var length = random.Next(3) == 0 ? random.Next(record.Length) : record.Length;
            refused += StateRecordCodec.TryApply(record.AsMemory(0, length), table, expiries, ref carry) ? 0 : 1;
        }
        Assert.InRange(refused, 10_000, 49_000);
    }

    [Fact]
    public void A_carry_of_another_length_or_version_is_refused()
    {
        var writer = new ByteWriter();
        var carry = new RegisterCarry(1, 2, 3, 4, new MembershipState(5, 6, 7));
        carry.Write(writer);
        Assert.True(RegisterCarry.TryRead(writer.Memory, out var read));
        Assert.Equal(carry, read);
        Assert.False(RegisterCarry.TryRead(writer.Memory[..^1], out _));
        Assert.False(RegisterCarry.TryRead((byte[])[.. writer.Span, 0], out _));
        Assert.False(RegisterCarry.TryRead((byte[])[99, .. writer.Span[1..]], out _));
        Assert.False(RegisterCarry.TryRead(default, out _));
        Assert.True(RegisterCarry.TryRead((byte[])[2, .. writer.Span[1..^24]], out var version2));
        Assert.Equal(carry with { Membership = default }, version2);
        Assert.True(RegisterCarry.TryRead((byte[])[1, .. writer.Span[1..^32]], out var version1));
        Assert.Equal(new RegisterCarry(1, 2, 3), version1);
    }
}
