using System.Buffers.Binary;
using System.Runtime.CompilerServices;
using System.Text;

namespace Synod.Contracts.Typed;

/// <summary>A command as it was at the call. Each attempt gets a new copy, because Apply may change it.</summary>
/// <remarks>
/// The row of a request id has the checksum of the command, the JSON of the answer, a zero and an
/// <see cref="AnswerNote"/>. The release 0.2.0 has stored only the first two.
/// </remarks>
/// <typeparam name="TState">The state machine.</typeparam>
internal sealed class StoredCommand<TState> : IWork
{
    /// <summary>The most characters of a request id.</summary>
    public const int RequestIdLengthMax = 256;

    private readonly StateJson _json;
    private readonly Type _type;
    private readonly Type _answerType;
    private readonly string? _requestId;
    private readonly byte[] _bytes;
    private readonly byte[] _identity;

    /// <exception cref="StateFormatException">It does not survive JSON, or its Apply is asynchronous.</exception>
    public StoredCommand(StateJson json, ICommand<TState> command, string? requestId)
    {
        (_json, _type, _answerType, _requestId) = (json, command.GetType(), command.AnswerType, requestId);
        if (IsAsync(_answerType))
        {
            throw new StateFormatException($"{_type.Name}.Apply must not be asynchronous. Wait before the command.");
        }
        _bytes = json.Verified(json.Write(command, _type), _type);
        _identity = requestId is null ? _bytes : json.Commands?.Of(command) ?? _bytes;
    }

    public string Name => _type.Name;

    /// <summary>Tells a retry from another command with the same request id.</summary>
    private uint Checksum => ChecksumOf(_identity);

    private string What => $"the answer to the request id {_requestId}";

    public object? Run(TypedStateMachine machine, UnitOfWork work)
    {
        var request = _requestId is null ? default(RowKey?) : new RowKey(RowKey.Answers, _requestId);
        if (request is not null && work.Find(request.Value) is { } kept)
        {
            return AnswerIn(kept, work);
        }
        var answer = ((ICommand<TState>)_json.Read(_bytes, _type)!).Run((TState)(object)machine.With(work));
        work.Close(); // Writing JSON runs lazy sequences, and their changes would be lost.
        if (request is not null)
        {
            work.Put(request.Value, RowOf(answer, work));
        }
        return answer;
    }

    private static bool IsAsync(Type type) =>
        type.Namespace == "System.Threading.Tasks" || type.IsDefined(typeof(AsyncMethodBuilderAttribute), false);

    private IAnswers AnswersIn(UnitOfWork work) =>
        _json.HasContract ? new ContractAnswers(work, _answerType) : new InferredAnswers(work, _answerType);

    private Row RowOf(object? answer, UnitOfWork work)
    {
        var note = AnswerNote.Of(_type, _identity, _answerType, _json);
        var (written, enums) = AnswersIn(work).Write(answer, note);
        byte[] record = [0, 0, 0, 0, .. written, 0, .. note.ToBytes()];
        BinaryPrimitives.WriteUInt32LittleEndian(record, Checksum);
        return new Row(record, enums is null ? 0 : ChecksumWith(enums));
    }

    /// <exception cref="RequestIdReusedException">The row belongs to another command.</exception>
    /// <exception cref="StateFormatException">The type of the answer has changed, and has no upgrade.</exception>
    private object? AnswerIn(Row kept, UnitOfWork work)
    {
        var content = kept.Json[sizeof(uint)..];
        var end = Array.IndexOf(content, (byte)0);
        var note = end < 0 ? null : AnswerNote.Read(content.AsMemory(end + 1)) with { Stamp = kept.Stamp };
        var checksum = BinaryPrimitives.ReadUInt32LittleEndian(kept.Json);
        var isIdentical = checksum == Checksum;
        if (!isIdentical)
        {
            RequireOtherVersion(note, checksum);
        }
        var (answer, enums) = AnswersIn(work).Read(end < 0 ? content : content[..end], note, What);
        // The checksum also covers the command. Released programs may change its enums, and still get their answers.
        var isComparable = kept.Upgrades != 0 && (isIdentical || _json.HasContract);
        return !isComparable || enums is null || kept.Upgrades == ChecksumWith(enums)
            ? answer
            : throw new StateFormatException(
                $"{_answerType.Name} cannot be read from {What}: an enum in it or in {Name} has changed."
                + IAnswers.Remedy);
    }

    private void RequireOtherVersion(AnswerNote? kept, uint keptChecksum)
    {
        var json = _json;
        var identity = _identity;
        if (json.HasContract && kept is { Objects: null })
        {
            // The contract gives each class another shape, and a note of 0.4.0 lacks the keys of dictionaries. So a
            // further key would look like a new property, unless the command is described as in that release.
            json = json.WithoutContract;
            identity = json.Write(_json.Read(_bytes, _type), _type);
            if (ChecksumOf(identity) == keptChecksum)
            {
                return;
            }
        }
        var own = AnswerNote.Of(_type, identity, _answerType, json);
        if (kept?.IsOtherVersionOf(own, typeof(ICommand<TState>), mayConvert: json.HasContract) != true)
        {
            var isCertain = kept is not null && (kept.Shape == own.Shape || !_json.HasContract);
            throw new RequestIdReusedException(_requestId!, isCertain ? ""
                : $" If {Name} has changed, another version of the application may have carried out this one.");
        }
    }

    private uint ChecksumOf(byte[] identity) => Crc32C.Of(identity, Crc32C.Of(Encoding.UTF8.GetBytes(_type.Name)));

    private uint ChecksumWith(List<StoredEnum> answer) =>
        StoredEnum.ChecksumOf(answer.Concat(_json.Stored.EnumsOf(_identity, _type, 0)));
}
