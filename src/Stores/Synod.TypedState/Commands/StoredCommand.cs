using System.Runtime.CompilerServices;
using Synod.Contracts.Typed;
using Synod.TypedState.Json;
using Synod.TypedState.RequestIds;

namespace Synod.TypedState.Commands;

/// <param name="Command">The class of a command.</param>
/// <param name="Answer">The type of its answer.</param>
/// <param name="All">The interface of all commands of its state.</param>
internal readonly record struct CommandTypes(Type Command, Type Answer, Type All);

/// <summary>A command as it was at the call. Each attempt gets a new copy, because Apply may change it.</summary>
/// <typeparam name="TState">The state machine.</typeparam>
internal sealed class StoredCommand<TState> : IWork
{
    /// <summary>The most characters of a request id.</summary>
    public const int RequestIdLengthMax = 256;

    private readonly StateJson _json;
    private readonly Type _type;
    private readonly byte[] _bytes;

    /// <exception cref="StateFormatException">It does not survive JSON, or its Apply is asynchronous.</exception>
    public StoredCommand(StateJson json, ICommand<TState> command, string? requestId)
    {
        _json = json;
        _type = command.GetType();
        if (IsAsync(command.AnswerType))
        {
            throw new StateFormatException($"{_type.Name}.Apply must not be asynchronous. Wait before the command.");
        }
        _bytes = json.Verified(json.Write(command, _type), _type);
        if (requestId is not null)
        {
            var types = new CommandTypes(_type, command.AnswerType, typeof(ICommand<TState>));
            Identified = new(requestId, command, _bytes, types, json);
        }
    }

    public string Name => _type.Name;

    public IdentifiedCommand? Identified { get; }

    public object? Run(ContractState machine, UnitOfWork work) =>
        ((ICommand<TState>)_json.Read(_bytes, _type)!).Run((TState)(object)machine.With(work));

    private static bool IsAsync(Type type) =>
        type.Namespace == "System.Threading.Tasks" || type.IsDefined(typeof(AsyncMethodBuilderAttribute), false);
}
