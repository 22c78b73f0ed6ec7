using System.Globalization;
using Synod.Contracts.Messages;
using Synod.Paxos;
using Synod.Registers.Changes;
using Synod.Registers.Contents;
using Synod.Registers.Expiry;
using Synod.Registers.Messages;
using Synod.Registers.Moves;
using Synod.Registers.Queues;
using Synod.Registers.Repair;
using Synod.Simulation.Registers.Clients;

namespace Synod.Simulation.Registers;

/// <summary>A packet of registers as a line for people.</summary>
internal static class RegisterPacketText
{
    public static string Of(ReadOnlyMemory<byte> frame)
    {
        var reader = new ByteReader(frame);
        var header = RegisterPacketHeader.Read(ref reader);
        var words = new List<string>();
        while (!reader.IsAtEnd)
        {
            var (kind, ticket) = ((MessageKind)reader.U8(), reader.U64());
            words.Add(string.Create(CultureInfo.InvariantCulture, $"{kind} {ticket:x} {Body(kind, ref reader)}"));
        }
        return string.Create(CultureInfo.InvariantCulture, $"[{header.Configuration}] {string.Join("; ", words)}");
    }

    private static string Body(MessageKind kind, ref ByteReader r)
    {
        switch (kind)
        {
            case MessageKind.Prepare:
                return $"{r.U64()} knows {r.Ballot()} {Key(ref r)}";
            case MessageKind.PrepareKnown:
                return $"{Body(MessageKind.Prepare, ref r)} digest {Convert.ToHexString(r.Bytes().Span)}";
            case MessageKind.PromiseKnown:
                return $"{r.U64()} {r.Ballot()} as the digest";
            case MessageKind.Accept:
                return $"{r.U64()} next {r.U64()} {Key(ref r)} = {Content(r.Value())}";
            case MessageKind.ConditionalAccept:
                return $"{Body(MessageKind.Accept, ref r)} after {r.Ballot()}";
            case MessageKind.AcceptKnown:
                return $"{r.U64()} next {r.U64()} {Key(ref r)} as under {r.Ballot()}";
            case MessageKind.AcceptPatch:
                return $"{Body(MessageKind.AcceptKnown, ref r)} but {r.Bytes().Length} bytes, conditional {r.Flag()}";
            case MessageKind.ForwardPatch:
                return $"sequence {r.U64()} forget below {r.U64()} {Key(ref r)} {r.Bytes().Length} bytes"
                    + $" from {r.Ballot()}, step {r.Flag()}";
            case MessageKind.BaseMissing:
                return $"{r.U64()} forwarded {r.Flag()} {Key(ref r)}";
            case MessageKind.Promise:
                return $"{r.U64()} {Accepted(ref r)}";
            case MessageKind.Accepted or MessageKind.ConditionHolds:
                return $"{r.U64()}";
            case MessageKind.Nack:
                return $"{r.U64()} by {r.Ballot()}";
            case MessageKind.Query:
                return $"knows {r.Ballot()} {Key(ref r)}";
            case MessageKind.Report or MessageKind.Chosen:
                return Accepted(ref r);
            case MessageKind.Forward:
                return $"sequence {r.U64()} forget below {r.U64()} {Key(ref r)} {Change(r.Bytes())}";
            case MessageKind.ForwardStep:
                return $"sequence {r.U64()} forget below {r.U64()} {Key(ref r)} step {r.Bytes().Span[0]}";
            case MessageKind.Outcome:
                return $"sequence {r.U64()} {(ChangeStatus)r.U8()} {r.Bytes().Length} bytes";
            case MessageKind.Scan:
                return $"{Key(ref r)} after {Key(ref r)} {r.U32()}";
            case MessageKind.Settle:
                return $"{r.Ballot()} {Key(ref r)}";
            case MessageKind.Settled:
                return $"{r.Ballot()} floor {r.U64()}";
            case MessageKind.Collect:
                return $"{r.Ballot()} floor {r.U64()} {Key(ref r)}";
            case MessageKind.AgeQuery:
                return $"at {r.U64()} {Key(ref r)}";
            case MessageKind.Age:
                return $"asked at {r.U64()} stamp {r.U64():x} least {r.U64()} is bounded {r.Flag()} most {r.U64()}";
            case MessageKind.Forget or MessageKind.QueryBallot:
                return Key(ref r);
            case MessageKind.CompareBallots:
                List<string> compared = [];
                while (r.Flag())
                {
                    compared.Add($"{r.Ballot()} {Key(ref r)}");
                }
                return string.Join(", ", compared);
            case MessageKind.BallotsCompared:
                return r.Flag() ? "equal" : "different";
            case MessageKind.Compare or MessageKind.Confirm:
                return string.Join(' ', RangeAnswer.TryReadQuestion(ref r)?.Select(static at => $"{at.Path:x}") ?? []);
            case MessageKind.PrepareAll:
                return $"{r.U64()} {Body(MessageKind.Compare, ref r)}";
            case MessageKind.Horizons:
                return $"own {r.U64()} common {r.U64()}";
            case MessageKind.Compared or MessageKind.Confirmed:
                var answer = RangeAnswer.TryRead(ref r);
                return $"{answer?.Digests.Count} ranges, {answer?.Page.Entries.Count} registers";
            case MessageKind.Turn:
                return $"{(TurnStep)r.U8()} above {r.Ballot()} {Key(ref r)}";
            case MessageKind.ForwardRead:
                return $"with value {r.Flag()} {Key(ref r)}";
            case MessageKind.Standing or MessageKind.MemoryLimit:
                return $"{r.U8()}";
            case MessageKind.AgesQuery or MessageKind.Waited:
                return "";
            case MessageKind.Ages:
                return $"{AgeRunCodec.TryRead(ref r)?.Count} runs";
            case MessageKind.PreparePage:
                return $"{MovePage.TryRead(ref r)?.Entries.Count} registers";
            case MessageKind.AcceptPage:
                return $"{PageProposal.TryReadAll(ref r)?.Count(static each => each is not null)} registers";
            case MessageKind.PagePromised or MessageKind.PageAccepted:
                return string.Join(' ', PageVotes.TryRead(ref r)?.Votes ?? []);
            default:
                r.Bad();
                return "...";
        }
    }

    private static string Key(ref ByteReader reader) => System.Text.Encoding.ASCII.GetString(reader.Bytes().Span);

    private static string Change(ReadOnlyMemory<byte> change)
    {
        var reader = new ByteReader(change);
        return $"{(KeyOperationKind)reader.U8()} #{reader.U64()}";
    }

    private static string Accepted(ref ByteReader reader)
    {
        var ballot = reader.Ballot();
        return ballot.IsNone ? "nothing" : $"{ballot} {(reader.Flag() ? Content(reader.Value()) : "as known")}";
    }

    private static string Content(Value value)
    {
        var content = new RegisterContent();
        if (!content.TryRead(value))
        {
            return "malformed";
        }
        var kept = new List<string>();
        foreach (ref readonly var change in content.Kept)
        {
            kept.Add($"{change.Id.Node}:{change.Id.Sequence}");
        }
        var payload = content.Payload is { } bytes ? $"#{SimulatedFunction.ValueOf(bytes.Length < 8 ? new byte[8] : bytes)}" : "-";
        return $"{payload} v{content.Version} kept {string.Join(' ', kept)}"
            + (content.Transactions.IsEmpty ? "" : $" intent {content.Transactions.Intent?.Transaction}"
                + $" records {content.Transactions.Records.Length}");
    }
}
