using Synod.Contracts.Messages;
using Synod.Registers.Messages;

namespace Synod.Simulation.Registers.Judges;

/// <summary>
/// The fields of messages that depend on no record. A letter stands for a field: <c>b</c> for a ballot, <c>f</c> for a
/// byte, <c>i</c> and <c>n</c> for numbers of 32 and 64 bits, and <c>v</c> for bytes with a length.
/// </summary>
internal static class RegisterMessageFields
{
    /// <summary>Skips the fields that <see cref="RegisterDurabilityJudge"/> has not read.</summary>
    public static void SkipRest(ref ByteReader reader, MessageKind kind) => Skip(ref reader, kind switch
    {
        MessageKind.Prepare or MessageKind.Query or MessageKind.Settle => "bv",
        MessageKind.PrepareKnown => "bvv",
        MessageKind.Accept or MessageKind.Forward or MessageKind.ForwardStep => "nvv",
        MessageKind.ConditionalAccept => "nvvb",
        MessageKind.AcceptKnown => "nvb",
        MessageKind.AcceptPatch => "nvbvf",
        MessageKind.ForwardPatch => "nvvbf",
        MessageKind.Nack => "nb",
        MessageKind.Outcome or MessageKind.BaseMissing => "nfv",
        MessageKind.Scan => "vvi",
        MessageKind.Settled => "bn",
        MessageKind.Collect => "bnv",
        MessageKind.Forget or MessageKind.QueryBallot => "v",
        MessageKind.Survey or MessageKind.ConditionHolds => "",
        MessageKind.AgeQuery => "nv",
        MessageKind.Age => "nnnfn",
        MessageKind.AgesQuery => "",
        MessageKind.AcceptPage => "v",
        MessageKind.MemoryLimit or MessageKind.Standing => "f",
        MessageKind.Turn => "fbv",
        MessageKind.ForwardRead => "fv",
        MessageKind.Waited => "",
        MessageKind.Trace => "bfn",
        _ => throw new NotSupportedException($"The judge of durability does not know on what a {kind} depends."),
    });

    private static void Skip(ref ByteReader reader, string fields)
    {
        foreach (var field in fields)
        {
            switch (field)
            {
                case 'b':
                    reader.Ballot();
                    break;
                case 'f':
                    reader.U8();
                    break;
                case 'i':
                    reader.U32();
                    break;
                case 'n':
                    reader.U64();
                    break;
                default:
                    reader.Bytes();
                    break;
            }
        }
    }
}
