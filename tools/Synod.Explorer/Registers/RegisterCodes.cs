using Synod.Paxos;
using Synod.Paxos.Registers;

namespace Synod.Explorer.Registers;

/// <summary>
/// Encodes the messages of a <see cref="RegisterWorld"/> in 48 bits. A ballot takes 8 bits and a value 15: the numbers
/// of its letters.
/// </summary>
/// <param name="voters">The acceptors.</param>
/// <param name="proposers">The proposers.</param>
/// <param name="changes">The letters of all changes.</param>
internal sealed class RegisterCodes(IReadOnlyList<NodeId> voters, IReadOnlyList<NodeId> proposers, string changes)
{
    public const int Prepare = 1;
    public const int Accept = 2;
    public const int Promise = 3;
    public const int Accepted = 4;
    public const int Collect = 5;
    public const int ConditionalAccept = 6;

    /// <summary>It has the fields of a conditional Accept, and is one if it uses a promise.</summary>
    public const int PatchedAccept = 7;

    /// <summary>In a patch: the base lacks the last letter of the value. Otherwise the two are equal.</summary>
    private const ulong AppendsFlag = 1 << 15;
    private const int LettersMax = 5;

    // After a restart a counter continues above its mark, so rounds are either near 0 or near a multiple of this.
    private const ulong RoundsPerLife = BallotCounter.RoundsPerMark + 1;
    private readonly Value?[] _values = new Value?[1 << (3 * LettersMax)];

    public static int Kind(ulong code) => (int)(code >> 44) & 7;

    public static bool IsAnswer(ulong code) => Kind(code) is Promise or Accepted;

    /// <summary>The place plus 1 of the acceptor that answers, or whose promise a request uses; otherwise 0.</summary>
    public static int From(ulong code) => (int)(code >> 40) & 15;

    public static ulong WithFrom(ulong code, int from) => (code & ~(15UL << 40)) | ((ulong)from << 40);

    public static ulong Of(in Prepare prepare) => Of(Prepare, 0, CodeOf(prepare.Ballot));

    public ulong Of(in Accept accept) =>
        Of(Accept, 0, CodeOf(accept.Ballot), CodeOf(accept.Next), CodeOf(accept.Value));

    public ulong Of(in ConditionalAccept request, int from) => (CodeOf(request.Basis) << 16) | Of(
        ConditionalAccept, from, CodeOf(request.Accept.Ballot), CodeOf(request.Accept.Next),
        CodeOf(request.Accept.Value));

    public ulong Of(in Reply reply) => Of(
        reply.Kind == ReplyKind.Promise ? Promise : Accepted, PlaceOf(reply.From) + 1,
        CodeOf(reply.Ballot), CodeOf(reply.AcceptedBallot), CodeOf(reply.AcceptedValue));

    public static ulong Of(in Collect collect) => Of(Collect, 0, CodeOf(collect.Tombstone));

    public Ballot BallotOf(ulong code) => BallotAt(code, 32);

    public Prepare AsPrepare(ulong code) => new(BallotOf(code));

    public Accept AsAccept(ulong code) => new(BallotOf(code), ValueAt(code)!.Value, BallotAt(code, 24));

    public ConditionalAccept AsConditionalAccept(ulong code) => new(AsAccept(code), BallotAt(code, 16));

    public ulong AsPatched(ulong accept, Ballot baseBallot, Value baseValue) => accept | ((ulong)PatchedAccept << 44)
        | (CodeOf(baseBallot) << 16) | (baseValue == ValueAt(accept) ? 0 : AppendsFlag);

    public ulong AsWhole(ulong patched) =>
        From(patched) > 0 ? Of(AsConditionalAccept(patched), From(patched)) : Of(AsAccept(patched));

    public ReadOnlySpan<byte> BaseValueOf(ulong patched) =>
        ValueAt(patched)!.Value.Span[..^((patched & AppendsFlag) == 0 ? 0 : 1)];

    public Reply AsReply(ulong code) => new(
        Kind(code) == Promise ? ReplyKind.Promise : ReplyKind.Accepted, voters[From(code) - 1], BallotOf(code),
        Ballot.None, BallotAt(code, 24), ValueAt(code));

    public int ProposerOf(Ballot ballot)
    {
        var proposer = 0;
        while (proposers[proposer] != ballot.Node)
        {
            proposer++;
        }
        return proposer;
    }

    public string Describe(ulong code) => Kind(code) switch
    {
        Prepare => $"Prepare {Name(BallotOf(code))}",
        Accept => $"Accept {Name(BallotOf(code))} = {ValueAt(code)}"
            + (BallotAt(code, 24) is { IsNone: false } next ? $", prepares {Name(next)}" : ""),
        ConditionalAccept => $"{Describe(Of(AsAccept(code)))}, if it holds nothing"
            + (BallotAt(code, 16) is { IsNone: false } basis ? $" above {Name(basis)}" : ""),
        PatchedAccept => $"{Describe(AsWhole(code))}, as a patch of {Name(BallotAt(code, 16))}",
        Promise when ValueAt(code) is { } value =>
            $"Promise {Name(BallotOf(code))}, accepted {value} at {Name(BallotAt(code, 24))}",
        Promise => $"Promise {Name(BallotOf(code))}, holds nothing",
        Accepted => $"Accepted {Name(BallotOf(code))}",
        _ => $"remove the tombstone of {Name(BallotOf(code))}",
    };

    public string Name(Ballot ballot) => $"{ballot.Round}.p{ProposerOf(ballot) + 1}";

    private static ulong Of(int kind, int from, ulong ballot, ulong second = 0, int value = 0) =>
        ((ulong)kind << 44) | ((ulong)from << 40) | (ballot << 32) | (second << 24) | (uint)value;

    private static ulong CodeOf(Ballot ballot)
    {
        if (ballot.IsNone)
        {
            return 0;
        }
        var (life, round) = (ballot.Round / RoundsPerLife, ballot.Round % RoundsPerLife);
        Check.That(life < 4 && round is > 0 and < 16);
        return (life << 6) | (round << 2) | (ballot.Node.Number & 3);
    }

    private Ballot BallotAt(ulong code, int shift)
    {
        var bits = (code >> shift) & 255;
        if (bits == 0)
        {
            return Ballot.None;
        }
        var proposer = 0;
        while ((proposers[proposer].Number & 3) != (bits & 3))
        {
            proposer++;
        }
        return new Ballot(((bits >> 6) * RoundsPerLife) + ((bits >> 2) & 15), proposers[proposer], 1);
    }

    private int CodeOf(Value? value)
    {
        var code = 0;
        if (value is { } some)
        {
            Check.That(some.Length is > 0 and <= LettersMax);
            foreach (var letter in some.Span)
            {
                code = (code << 3) | (changes.IndexOf((char)letter, StringComparison.Ordinal) + 1);
            }
        }
        return code;
    }

    private Value? ValueAt(ulong code)
    {
        var letters = (int)code & (_values.Length - 1);
        if (letters != 0 && _values[letters] is null)
        {
            var text = "";
            for (var rest = letters; rest != 0; rest >>= 3)
            {
                text = changes[(rest & 7) - 1] + text;
            }
            _values[letters] = Value.FromText(text);
        }
        return _values[letters];
    }

    private int PlaceOf(NodeId voter)
    {
        var place = 0;
        while (voters[place] != voter)
        {
            place++;
        }
        return place;
    }
}
