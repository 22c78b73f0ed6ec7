using Synod.Contracts.Memory;
using Synod.Contracts.Messages;
using Synod.Paxos;
using Synod.Paxos.Registers;
using Synod.Registers.Contents;
using Synod.Registers.Deletion;
using Synod.Registers.Expiry;
using Synod.Registers.Membership;

namespace Synod.Registers.Storage;

/// <summary>
/// The journal records of an acceptor. A record is a sequence of entries: the new state of a register, whole or as a
/// patch, a removed register, the ballot mark, the floor, horizons, a running time, or a change of members. Checkpoints
/// contain the same entries, but no patches.
/// </summary>
internal static class StateRecordCodec
{
    public const byte State = 1;
    private const byte FormerMark = 2;
    public const byte Removed = 3;
    private const byte Floor = 4;
    private const byte RunningTime = 5;
    public const byte ExpiresSince = 6;
    public const byte Membership = 7;

    /// <summary>
    /// The mark that also covers promises. Builds that know only <see cref="FormerMark"/> would break these promises,
    /// so they must not be able to read it.
    /// </summary>
    private const byte Mark = 8;

    /// <summary>A state whose value has an intent or commit records.</summary>
    public const byte StateInTransaction = 9;

    public const byte Horizons = 10;

    /// <summary>A state whose value is a patch of the one before it.</summary>
    public const byte PatchedState = 11;

    /// <summary>The replay of a patch copies its value. So many bytes take as long as a byte of the journal.</summary>
    public const int CopiedPerReplayedByte = 128;

    /// <summary>A node cannot have run for longer: 1,000 years in milliseconds.</summary>
    private const ulong RunningTimeMax = 1000UL * 366 * 24 * 3600 * 1000;

    /// <summary>The most bytes of an entry besides key and value, with the running time that follows it.</summary>
    public const int EntryBytesMax = 66;

    /// <summary>Appends the state of a register.</summary>
    public static void WriteState(ByteWriter writer, ReadOnlySpan<byte> key, in RegisterState state) => WriteState(
        writer, new RegisterView(
            key, state.Promised, state.AcceptedBallot, state.AcceptedValue.GetValueOrDefault().Span));

    /// <summary>Appends the state of a register.</summary>
    public static void WriteState(ByteWriter writer, in RegisterView register)
    {
        writer.U8(ContentHead.HasTransactions(register.Value) ? StateInTransaction : State);
        writer.Bytes(register.Key);
        writer.Ballot(register.Promised);
        writer.Ballot(register.Accepted);
        if (!register.Accepted.IsNone)
        {
            writer.Bytes(register.Value);
        }
    }

    /// <summary>Appends the state of a register, with a patch in place of its value.</summary>
    public static void WritePatched(ByteWriter writer, in RegisterView register, in Patch patch)
    {
        writer.U8(PatchedState);
        writer.Bytes(register.Key);
        writer.Ballot(register.Promised);
        writer.Ballot(register.Accepted);
        writer.Ballot(patch.Base);
        writer.Bytes(patch.Pieces);
    }

    /// <summary>Appends that a register was removed.</summary>
    public static void WriteRemoved(ByteWriter writer, ReadOnlySpan<byte> key)
    {
        writer.U8(Removed);
        writer.Bytes(key);
    }

    /// <summary>Appends the ballot mark.</summary>
    public static void WriteMark(ByteWriter writer, ulong mark)
    {
        writer.U8(Mark);
        writer.U64(mark);
    }

    /// <summary>Appends the running time of the node, in milliseconds.</summary>
    public static void WriteRunningTime(ByteWriter writer, ulong time)
    {
        writer.U8(RunningTime);
        writer.U64(time);
    }

    /// <summary>Appends the running time since which the node knows the time to live of the state before it.</summary>
    public static void WriteExpiresSince(ByteWriter writer, ulong time)
    {
        writer.U8(ExpiresSince);
        writer.U64(time);
    }

    /// <summary>Appends a change of the members.</summary>
    public static void WriteMembership(ByteWriter writer, in MembershipState state)
    {
        writer.U8(Membership);
        writer.U64(state.Adopted);
        writer.U64(state.RefusedUpTo);
        writer.U64(state.Rewritten);
    }

    /// <summary>Appends the horizons.</summary>
    public static void WriteHorizons(ByteWriter writer, in HorizonState state)
    {
        writer.U8(Horizons);
        state.Write(writer);
    }

    /// <summary>Appends the floor.</summary>
    public static void WriteFloor(ByteWriter writer, ulong floor)
    {
        writer.U8(Floor);
        writer.U64(floor);
    }

    /// <summary>
    /// Applies a record to a table. Returns false if the record is malformed or contains an impossible state. The table
    /// then contains an undefined part of the record and must be discarded.
    /// </summary>
    /// <param name="record">The record.</param>
    /// <param name="table">The table; null to apply only what is part of the carry.</param>
    /// <param name="expiries">Receives the times since which the node knows the times to live.</param>
    /// <param name="carry">The mark, the floor and the running time, which never fall.</param>
    public static bool TryApply(
        ReadOnlyMemory<byte> record, RegisterTable? table, ExpiryClock expiries, ref RegisterCarry carry)
    {
        var reader = new ByteReader(record);
        var (last, value) = (ReadOnlyMemory<byte>.Empty, ReadOnlyMemory<byte>.Empty);
        var isSkipped = table is null;
        while (!reader.IsAtEnd)
        {
            var kind = reader.U8();
            switch (kind)
            {
                case State or StateInTransaction or PatchedState:
                    isSkipped = !TryApplyState(ref reader, kind, table, out last, out value);
                    if (!isSkipped)
                    {
                        expiries.Recovered(last.Span, value.Span);
                    }
                    break;
                case ExpiresSince:
                    var since = reader.U64();
                    if (since is 0 or > RunningTimeMax
                        || (!isSkipped && !expiries.TryRecover(last.Span, value.Span, since)))
                    {
                        reader.Bad();
                        break;
                    }
                    carry = carry with { RunningTime = Math.Max(carry.RunningTime, since - 1) };
                    break;
                case RunningTime:
                    var time = reader.U64();
                    if (time > RunningTimeMax)
                    {
                        reader.Bad();
                        break;
                    }
                    carry = carry with { RunningTime = Math.Max(carry.RunningTime, time) };
                    break;
                case Removed:
                    var key = reader.Bytes();
                    if (!reader.IsBad)
                    {
                        table?.Remove(key.Span);
                    }
                    break;
                case Mark or FormerMark:
                    carry = carry with { Mark = Math.Max(carry.Mark, Round(ref reader)) };
                    break;
                case Membership:
                    var state = new MembershipState(reader.U64(), Round(ref reader), reader.U64());
                    carry = carry with { Membership = carry.Membership.Max(state) };
                    break;
                case Horizons:
                    carry = carry with { Horizons = carry.Horizons.Max(HorizonState.Read(ref reader)) };
                    break;
                case Floor:
                    carry = carry with { Floor = Math.Max(carry.Floor, Round(ref reader)) };
                    break;
                default:
                    reader.Bad();
                    break;
            }
        }
        return !reader.IsBad;
    }

    /// <returns>Whether the table has got the state.</returns>
    private static bool TryApplyState(
        ref ByteReader reader, byte kind, RegisterTable? table, out ReadOnlyMemory<byte> key,
        out ReadOnlyMemory<byte> value)
    {
        key = reader.Bytes();
        var (promised, accepted) = (reader.Ballot(), reader.Ballot());
        Ballot? baseBallot = kind == PatchedState ? reader.Ballot() : null;
        value = accepted.IsNone ? default : reader.Bytes();
        if (promised.IsNone || promised < accepted || baseBallot >= accepted
            || Math.Max(key.Length, value.Length) > SlabRef.LengthMax)
        {
            reader.Bad();
        }
        if (reader.IsBad || table is null)
        {
            return false;
        }
        if (baseBallot is not null)
        {
            var patch = new Patch(baseBallot.Value, value);
            table.TryView(key.Span, out var held);
            var verdict = PatchRule.OfRecord(held.Accepted, accepted, patch);
            if (verdict == PatchVerdict.Keep)
            {
                return false;
            }
            if (verdict == PatchVerdict.BaseMissing || !table.TryResolve(held, patch, out value))
            {
                reader.Bad();
                return false;
            }
        }
        table.Set(key.Span, promised, accepted, value.Span);
        return true;
    }

    private static ulong Round(ref ByteReader reader)
    {
        var round = reader.U64();
        if (round > Ballot.RoundMax + BallotCounter.RoundsPerMark)
        {
            reader.Bad();
        }
        return reader.IsBad ? 0 : round;
    }
}
