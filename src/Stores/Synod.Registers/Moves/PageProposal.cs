using Synod.Contracts.Messages;
using Synod.Paxos;
using Synod.Registers.Contents;
using Synod.Registers.Expiry;

namespace Synod.Registers.Moves;

/// <summary>Phase 2a for one entry of a <see cref="MovePage"/>. It always proposes the value of that entry.</summary>
/// <param name="Value">That value; null if the receiver probably has it.</param>
/// <param name="Age">How long the sender has counted the time to live of a value that it sends; otherwise null.</param>
internal readonly record struct PageProposal(Value? Value, TimeSpan? Age)
{
    /// <summary>The numbers are part of the wire format.</summary>
    private enum Form : byte
    {
        NotProposed = 0,
        Known = 1,
        WithValue = 2,
        WithAge = 3,
    }

    /// <summary>Proposes the value that the receiver holds under the ballot of the entry.</summary>
    public static PageProposal OfKnownValue => new(Value: null, Age: null);

    /// <summary>Reads the proposals of a peer. Returns null if they are malformed.</summary>
    public static PageProposal?[]? TryReadAll(ref ByteReader reader)
    {
        var fields = new CompactReader(reader.Bytes());
        var proposals = new PageProposal?[fields.Number(MovePage.EntriesMax)];
        for (var i = 0; i < proposals.Length; i++)
        {
            proposals[i] = (Form)fields.Number((ulong)Form.WithAge) switch
            {
                Form.Known => OfKnownValue,
                Form.WithValue => new PageProposal(new Value(fields.Bytes()), null),
                Form.WithAge => new PageProposal(
                    new Value(fields.Bytes()), new TimeSpan((long)fields.Number(AgeMessages.TicksMax))),
                _ => null,
            };
        }
        return !reader.IsBad && fields.IsComplete ? proposals : null;
    }

    /// <summary>Writes the proposals of a page. An entry whose phase 1 has failed has none.</summary>
    public static void WriteAll(ByteWriter writer, PageProposal?[] proposals)
    {
        var fields = new ByteWriter();
        CompactNumber.Write(fields, (ulong)proposals.Length);
        foreach (var proposal in proposals)
        {
            if (proposal is not { Value: { } value, Age: var age })
            {
                fields.U8((byte)(proposal is null ? Form.NotProposed : Form.Known));
                continue;
            }
            fields.U8((byte)(age is null ? Form.WithValue : Form.WithAge));
            CompactNumber.Write(fields, (ulong)value.Length);
            value.Span.CopyTo(fields.Take(value.Length));
            if (age is not null)
            {
                CompactNumber.Write(fields, (ulong)age.Value.Ticks);
            }
        }
        writer.Bytes(fields.Span);
    }
}
