using System.Collections.Frozen;
using System.Text;
using Synod.KeyValue;
using Synod.Paxos;

namespace Synod.Api.ZeroMq.Requests;

/// <summary>A command of the protocol.</summary>
/// <param name="Name">Its name.</param>
/// <param name="Arguments">Its arguments, for people. The optional ones are in brackets.</param>
/// <param name="ArgumentsMin">The least number of arguments.</param>
/// <param name="ArgumentsMax">The greatest number of arguments.</param>
/// <param name="Run">Starts it. It answers once, now or later, or throws <see cref="BadRequestException"/>.</param>
internal sealed record Command(
    string Name, string Arguments, int ArgumentsMin, int ArgumentsMax, Action<Request> Run);

/// <summary>Finds the command of a request and starts it.</summary>
internal sealed class CommandTable
{
    private const int ShownCharactersMax = 32;
    private const int NameCharactersMax = 16;

    private readonly FrozenDictionary<string, Command>.AlternateLookup<ReadOnlySpan<char>> _commands;

    private readonly KeyValueNode _node;

    public CommandTable(IEnumerable<Command> commands, KeyValueNode node)
    {
        _node = node;
        _commands = commands.ToFrozenDictionary(command => command.Name, StringComparer.Ordinal)
            .GetAlternateLookup<ReadOnlySpan<char>>();
    }

    /// <summary>The command with a name; null if there is none.</summary>
    public Command? Find(ReadOnlySpan<byte> name)
    {
        if (name.Length > NameCharactersMax)
        {
            return null;
        }
        Span<char> characters = stackalloc char[NameCharactersMax];
        var count = Encoding.ASCII.GetChars(name, characters);
        return _commands.TryGetValue(characters[..count], out var command) ? command : null;
    }

    public void Run(Request request)
    {
        if (Find(request.Command) is not { } command)
        {
            var name = Encoding.ASCII.GetString(request.Command[..Math.Min(request.Command.Length, ShownCharactersMax)]);
            request.NotDone(
                Reasons.BadRequest,
                $"unknown command '{name}'; a request is: command, session or nothing, sequence number, arguments");
        }
        else if (request.Count < command.ArgumentsMin || request.Count > command.ArgumentsMax)
        {
            request.NotDone(
                Reasons.BadRequest,
                $"{command.Name} has {request.Count} arguments; its frames are: {command.Name}, session, sequence"
                + command.Arguments);
        }
        else if (!request.TryReadClient())
        {
            request.NotDone(Reasons.BadRequest, "the session and the sequence must be numbers, or the session empty");
        }
        else if (_node.Status is not { Serving: true } status || status.Leader == NodeId.None)
        {
            // Otherwise the client would wait for longer than it takes to ask another server.
            request.NotDone(Reasons.Retry, "this server reaches no leader now");
        }
        else if (_node.Access.RightsOf(request.Caller) is { IsUser: false } rights)
        {
            request.Fail(rights.Refusal);
        }
        else
        {
            try
            {
                command.Run(request);
            }
            catch (BadRequestException e)
            {
                request.NotDone(Reasons.BadRequest, e.Message);
            }
        }
    }
}
