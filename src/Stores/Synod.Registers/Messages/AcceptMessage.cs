using Synod.Contracts.Messages;
using Synod.Paxos;
using Synod.Paxos.Registers;
using Synod.Registers.Core;

namespace Synod.Registers.Messages;

/// <summary>An Accept of a peer, in any of its encodings. An AcceptKnown has a patch without pieces.</summary>
internal readonly ref struct AcceptMessage
{
    private readonly Accept _accept;
    private readonly Patch? _patch;

    /// <summary>Reads the fields after the two ballots.</summary>
    public AcceptMessage(MessageKind kind, Ballot ballot, Ballot next, scoped ref ByteReader reader)
    {
        Key = reader.Bytes().Span;
        _accept = new Accept(ballot, default, next);
        switch (kind)
        {
            case MessageKind.AcceptKnown:
                _patch = new Patch(reader.Ballot(), default);
                break;
            case MessageKind.AcceptPatch:
                _patch = new Patch(reader.Ballot(), reader.Bytes());
                Basis = reader.Flag() ? _patch.Value.Base : null;
                break;
            default:
                _accept = _accept with { Value = new Value(reader.Bytes()) };
                Basis = kind == MessageKind.ConditionalAccept ? reader.Ballot() : null;
                break;
        }
    }

    public ReadOnlySpan<byte> Key { get; }

    /// <summary>Null for an Accept without a condition.</summary>
    public Ballot? Basis { get; }

    /// <summary>Lets the acceptor vote. The reply is null if it needs the whole value for that.</summary>
    /// <returns>False if no correct proposer sends this message.</returns>
    public bool TryVote(RegisterAcceptor acceptor, ulong hash, out Reply? reply)
    {
        reply = null;
        var accept = _accept;
        if (_patch is { } patch)
        {
            var verdict = acceptor.Judge(Key, accept.Ballot, patch, isConditional: Basis is not null, out var answer);
            if (verdict != PatchVerdict.Apply)
            {
                reply = verdict == PatchVerdict.Keep ? answer : null;
                return true;
            }
            if (!acceptor.TryResolve(Key, patch, out var value))
            {
                return false;
            }
            accept = accept with { Value = new Value(value) };
        }
        var isSound = acceptor.TryStep(Key, hash, accept, out var vote, Basis, _patch);
        reply = vote;
        return isSound;
    }
}
