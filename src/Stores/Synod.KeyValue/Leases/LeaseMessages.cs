using Synod.Contracts.Messages;
using Synod.KeyValue.Requests;

namespace Synod.KeyValue.Leases;

/// <summary>Encodes the queries about leases that a node sends to the leader, and the answers.</summary>
internal static class LeaseMessages
{
    /// <summary>Writes a query.</summary>
    public static ReadOnlyMemory<byte> WriteQuestion(IReadOnlyList<long> ids, bool renews)
    {
        var writer = new ByteWriter(8 + (ids.Count * sizeof(long)));
        writer.U8(renews ? (byte)1 : (byte)0);
        writer.U32((uint)ids.Count);
        for (var i = 0; i < ids.Count; i++)
        {
            writer.I64(ids[i]);
        }
        return writer.Memory;
    }

    /// <summary>Reads a query.</summary>
    public static bool TryReadQuestion(ReadOnlyMemory<byte> bytes, out long[] ids, out bool renews)
    {
        var r = new ByteReader(bytes);
        renews = r.Flag();
        ids = new long[ReadCount(ref r)];
        for (var i = 0; i < ids.Length; i++)
        {
            ids[i] = r.I64();
        }
        return !r.IsBad && r.IsAtEnd;
    }

    /// <summary>Writes the leader's answers.</summary>
    public static ReadOnlyMemory<byte> WriteAnswers(long revision, ReadOnlySpan<LeaseAnswer> answers)
    {
        var writer = new ByteWriter(16 + (answers.Length * 17));
        writer.I64(revision);
        writer.U32((uint)answers.Length);
        foreach (var answer in answers)
        {
            writer.U8((byte)answer.State);
            writer.I64(answer.TtlSeconds);
            writer.U64(answer.LeftMicroseconds);
        }
        return writer.Memory;
    }

    /// <summary>Reads the leader's answers.</summary>
    public static bool TryReadAnswers(ReadOnlyMemory<byte> bytes, out long revision, out LeaseAnswer[] answers)
    {
        var r = new ByteReader(bytes);
        revision = r.I64();
        answers = new LeaseAnswer[ReadCount(ref r)];
        var arePossible = true;
        for (var i = 0; i < answers.Length; i++)
        {
            answers[i] = new LeaseAnswer((LeaseState)r.U8(), r.I64(), r.U64());
            arePossible &= answers[i].IsPossible;
        }
        return !r.IsBad && r.IsAtEnd && arePossible;
    }

    /// <summary>
    /// Reads a count. A count above the limit is read as 0. The message then has extra bytes and is refused.
    /// </summary>
    private static int ReadCount(ref ByteReader r) => r.U32() is var count and <= LeaseRequest.IdsMax ? (int)count : 0;
}
