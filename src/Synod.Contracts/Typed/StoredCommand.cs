using System.Buffers.Binary;
using System.Runtime.CompilerServices;
using System.Text;

namespace Synod.Contracts.Typed;

/// <summary>A command as it was at the call. Each attempt gets a new copy, because Apply may change it.</summary>
/// <typeparam name="TState">The state machine.</typeparam>
internal sealed class StoredCommand<TState>
{
    /// <summary>The most characters of a request id.</summary>
    public const int RequestIdLengthMax = 256;

    private readonly StateJson _json;
    private readonly Type _type;
    private readonly byte[] _bytes;

    /// <exception cref="StateFormatException">It does not survive JSON, or its Apply is asynchronous.</exception>
    public StoredCommand(StateJson json, ICommand<TState> command, string? requestId)
    {
        (_json, _type, AnswerType, RequestId) = (json, command.GetType(), command.AnswerType, requestId);
        if (IsAsync(AnswerType))
        {
            throw new StateFormatException($"{_type.Name}.Apply must not be asynchronous. Wait before the command.");
        }
        _bytes = json.Verified(json.Write(command, _type), _type);
    }

    public Type AnswerType { get; }

    public string? RequestId { get; }

    /// <summary>Tells a retry from another command with the same request id.</summary>
    private uint Checksum => Crc32C.Of(_bytes, Crc32C.Of(Encoding.UTF8.GetBytes(_type.Name)));

    public ICommand<TState> Copy() => (ICommand<TState>)_json.Read(_bytes, _type)!;

    /// <summary>The row that keeps the answer for a retry.</summary>
    public Row RowOf(object? answer)
    {
        var written = _json.Stored.Verified(answer, _json.Write(answer, AnswerType), AnswerType);
        byte[] record = [0, 0, 0, 0, .. written];
        BinaryPrimitives.WriteUInt32LittleEndian(record, Checksum);
        return new Row(record, ChecksumWith(_json.Stored.EnumsOf(written, AnswerType, 0)));
    }

    /// <exception cref="InvalidOperationException">The row belongs to another command.</exception>
    /// <exception cref="StateFormatException">The types have changed.</exception>
    public object? AnswerIn(Row kept)
    {
        const string Remedy = " Another version of the application has carried out the command.";
        if (BinaryPrimitives.ReadUInt32LittleEndian(kept.Json) != Checksum)
        {
            throw new InvalidOperationException(
                $"Another command has the request id {RequestId}. If {_type.Name} has changed, another version of the "
                + "application may have carried out this one.");
        }
        var what = $"the answer to the request id {RequestId}";
        var (answer, enums) = _json.Stored.Read(new(kept.Json[sizeof(uint)..], 0), AnswerType, [], what, Remedy);
        return kept.Upgrades == 0 || kept.Upgrades == ChecksumWith(enums) ? answer : throw new StateFormatException(
            $"{AnswerType.Name} cannot be read from {what}: an enum in it or in {_type.Name} has changed.{Remedy}");
    }

    private uint ChecksumWith(List<StoredEnum> answer) =>
        StoredEnum.ChecksumOf(answer.Concat(_json.Stored.EnumsOf(_bytes, _type, 0)));

    private static bool IsAsync(Type type) =>
        type.Namespace == "System.Threading.Tasks" || type.IsDefined(typeof(AsyncMethodBuilderAttribute), false);
}
