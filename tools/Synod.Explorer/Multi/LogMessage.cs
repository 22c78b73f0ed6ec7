using System.Globalization;
using Synod.Paxos;
using Synod.Paxos.Multi;

namespace Synod.Explorer.Multi;

/// <summary>
/// A message between two replicas of a <see cref="LogWorld"/>. Only the property for its kind is set.
/// </summary>
/// <param name="Kind">The kind of the message.</param>
/// <param name="From">The sender.</param>
/// <param name="To">The receiver.</param>
public sealed record LogMessage(MessageKind Kind, NodeId From, NodeId To)
{
    /// <summary>The incarnation of the sender.</summary>
    public uint Incarnation { get; init; } = Configuration.FirstIncarnation;

    /// <summary>The configuration of the sender.</summary>
    public ulong ConfigurationNumber { get; init; } = 1;

    /// <summary>The content of a Prepare.</summary>
    public Prepare Prepare { get; init; }

    /// <summary>The content of a Promise.</summary>
    public Promise Promise { get; init; }

    /// <summary>The content of an Accept.</summary>
    public Accept Accept { get; init; }

    /// <summary>The content of an Accepted.</summary>
    public Accepted Accepted { get; init; }

    /// <summary>The content of a Chosen.</summary>
    public Chosen Chosen { get; init; }

    /// <summary>
    /// Gets a message from the output of a replica. Returns null for a kind that this world always loses.
    /// </summary>
    public static LogMessage? Of(NodeId from, in Outgoing which, ReplicaOutput output) => which.Kind switch
    {
        MessageKind.Prepare => new(which.Kind, from, which.To) { Prepare = output.Prepares[which.Index] },
        MessageKind.Promise => new(which.Kind, from, which.To) { Promise = output.Promises[which.Index] },
        MessageKind.Accept => new(which.Kind, from, which.To) { Accept = output.Accepts[which.Index] },
        MessageKind.Accepted => new(which.Kind, from, which.To) { Accepted = output.Accepteds[which.Index] },
        MessageKind.Chosen => new(which.Kind, from, which.To) { Chosen = output.Chosens[which.Index] },
        _ => null,
    };

    /// <summary>Writes canonical bytes.</summary>
    public void Write(StateWriter writer)
    {
        writer.WriteByte((byte)Kind);
        writer.Write(From);
        writer.Write(To);
        writer.WriteNumber(Incarnation);
        writer.WriteNumber(ConfigurationNumber);
        switch (Kind)
        {
            case MessageKind.Prepare:
                writer.Write(Prepare.Ballot);
                writer.Write(Prepare.From);
                break;
            case MessageKind.Promise:
                WritePromise(writer);
                break;
            case MessageKind.Accept:
                writer.Write(Accept.Ballot);
                writer.Write(Accept.Slot);
                writer.Write(Accept.ChosenUpTo);
                Write(writer, Accept.Decree);
                break;
            case MessageKind.Accepted:
                writer.Write(Accepted.Ballot);
                writer.Write(Accepted.First);
                writer.Write(Accepted.Last);
                break;
            default:
                writer.Write(Chosen.Ballot);
                writer.Write(Chosen.UpTo);
                break;
        }
    }

    private void WritePromise(StateWriter writer)
    {
        writer.Write(Promise.Ballot);
        writer.Write(Promise.From);
        writer.Write(Promise.Through);
        writer.Write(Promise.Last);
        writer.Write(Promise.ChosenUpTo);
        foreach (var entry in Promise.Entries)
        {
            writer.Write(entry.Slot);
            writer.Write(entry.Ballot);
            writer.Write(entry.Chosen);
            Write(writer, entry.Decree);
        }
    }

    internal static void Write(StateWriter writer, in Decree decree)
    {
        writer.WriteByte((byte)decree.Kind);
        writer.Write(decree.Value);
    }

    /// <summary>Describes the message for a reader.</summary>
    public string Describe() => Kind switch
    {
        MessageKind.Prepare => $"Prepare {Prepare.Ballot} from slot {Prepare.From}",
        MessageKind.Promise => $"Promise {Promise.Ballot}, chosen up to {Promise.ChosenUpTo}, accepted "
            + (Promise.Entries.Count == 0 ? "nothing" : string.Join(", ", Promise.Entries.Select(Describe))),
        MessageKind.Accept => $"Accept {Accept.Ballot} in slot {Accept.Slot} = {Describe(Accept.Decree)}",
        MessageKind.Accepted => $"Accepted {Accepted.Ballot} in slots {Accepted.First} to {Accepted.Last}",
        _ => $"Chosen up to {Chosen.UpTo} under {Chosen.Ballot}",
    };

    internal static string Describe(Decree decree) =>
        decree.Kind == DecreeKind.NoOp ? "no-op"
        : decree.Kind == DecreeKind.Configuration ? "new members"
        : decree.Value.ToString();

    private static string Describe(AcceptedEntry entry) => string.Create(
        CultureInfo.InvariantCulture,
        $"{entry.Slot}: {entry.Ballot} = {Describe(entry.Decree)}{(entry.Chosen ? " chosen" : "")}");
}

/// <summary>
/// Numbers the messages in the order in which an exploration first sees them, so that a pool can store them. The order
/// of the search is deterministic, so equal explorations give equal numbers.
/// </summary>
internal sealed class MessageTable
{
    private readonly List<LogMessage> _messages = [];
    private readonly Dictionary<StateHash, ulong> _numbers = [];
    private readonly StateWriter _writer = new();

    public int Count => _messages.Count;

    public LogMessage this[ulong number] => _messages[(int)number];

    public ulong NumberOf(LogMessage message)
    {
        _writer.Clear();
        message.Write(_writer);
        var hash = StateHash.Of(_writer.Written);
        if (!_numbers.TryGetValue(hash, out var number))
        {
            number = (ulong)_messages.Count;
            _messages.Add(Owned(message));
            _numbers.Add(hash, number);
        }
        return number;
    }

    /// <summary>
    /// Copies the values of a message. The originals share memory with the current state, which is released with its
    /// depth.
    /// </summary>
    private static LogMessage Owned(LogMessage message) => message.Kind switch
    {
        MessageKind.Accept => message with { Accept = message.Accept with { Decree = Owned(message.Accept.Decree) } },
        MessageKind.Promise => message with
        {
            Promise = message.Promise with
            {
                Entries = [.. message.Promise.Entries.Select(e => e with { Decree = Owned(e.Decree) })],
            },
        },
        _ => message,
    };

    private static Decree Owned(in Decree decree) => decree with { Value = new Value(decree.Value.Span.ToArray()) };
}
