using System.Buffers.Binary;
using System.Text;
using Synod.Contracts.Typed;
using Synod.Paxos;
using Synod.TypedState.Commands;
using Synod.TypedState.Contract;
using Synod.TypedState.Json;
using Synod.TypedState.Replication;

namespace Synod.TypedState.RequestIds;

/// <summary>A command with a request id. It writes the row of its answer, and recognizes its repetitions.</summary>
/// <remarks>
/// The row has the checksum of the command, the JSON of the answer or a <see cref="KeptRefusal"/>, a zero and an
/// <see cref="AnswerNote"/>. Format 5 has only the first two.
/// </remarks>
internal sealed class IdentifiedCommand
{
    private readonly StateJson _json;
    private readonly CommandTypes _types;
    private readonly byte[] _bytes;

    /// <summary>The JSON as its caller has spelled it. Rows of format 8 are compared by this.</summary>
    private readonly byte[] _spelled;
    private readonly byte[] _canonical;

    /// <summary>The checksum of <see cref="_spelled"/>.</summary>
    private readonly uint _checksum;

    public IdentifiedCommand(string requestId, object command, byte[] bytes, CommandTypes types, StateJson json)
    {
        _json = json;
        _types = types;
        _bytes = bytes;
        _spelled = json.Commands.Of(command);
        _canonical = json.CanonicalOf(_spelled, types.Command);
        _checksum = ChecksumOf(_spelled);
        Key = new(RowKey.Answers, requestId);
        Id = Digest.Of(requestId);
        Values = Digest.Of([.. Encoding.UTF8.GetBytes(Name), 0, .. _canonical]).High;
    }

    public RowKey Key { get; }

    public Digest Id { get; }

    /// <summary>It is the same for commands of one class whose values are equal.</summary>
    public ulong Values { get; }

    private string Name => _types.Command.Name;

    private string Doubt =>
        $" If {Name} has changed, another version of the application may have carried out this one.";

    public Row RowOfAnswer(object? answer, UnitOfWork work, bool isBehindGate)
    {
        var note = isBehindGate ? CanonicalNote() : NoteOf(_spelled);
        var (written, enums) = new KeptAnswers(work, _types.Answer).Write(answer, note);
        return new Row(RecordOf(written, note), enums is null ? 0 : ChecksumWith(enums));
    }

    public Row RowOfRefusal(Exception error) => new(RecordOf(KeptRefusal.Write(error, _json), CanonicalNote()), 0);

    /// <summary>Returns the first answer, or throws the first exception.</summary>
    /// <param name="kept">Null if the answer is dropped.</param>
    /// <param name="known">Null for an answer from before format 9, or one that has outlasted its id.</param>
    /// <param name="work">The rows.</param>
    /// <exception cref="RequestIdReusedException">The id belongs to another command.</exception>
    /// <exception cref="RequestAlreadyDoneException">The answer is dropped.</exception>
    /// <exception cref="StateFormatException">The type of the answer has changed, and has no upgrade.</exception>
    public object? Repeat(Row? kept, RememberedId? known, UnitOfWork work)
    {
        var hasEqualValues = known?.Command == Values || known?.Command == _checksum;
        if (kept is not null)
        {
            return AnswerIn(kept, hasEqualValues, work);
        }
        if (!hasEqualValues)
        {
            throw new RequestIdReusedException(Key.Key, Doubt);
        }
        if (known!.Value.IsRefused)
        {
            throw new RequestRefusedException(Key.Key, "Its exception is no longer kept.");
        }
        throw new RequestAlreadyDoneException(Key.Key);
    }

    private AnswerNote NoteOf(byte[] command) => AnswerNote.Of(_types.Command, command, _types.Answer, _json);

    private AnswerNote CanonicalNote()
    {
        var note = NoteOf(_canonical);
        if (!_bytes.AsSpan().SequenceEqual(_spelled))
        {
            note.AddOmittedValues(_json.CanonicalOf(_bytes, _types.Command));
        }
        return note;
    }

    private byte[] RecordOf(byte[] content, AnswerNote note)
    {
        byte[] record = [0, 0, 0, 0, .. content, 0, .. note.ToBytes()];
        BinaryPrimitives.WriteUInt32LittleEndian(record, _checksum);
        return record;
    }

    private object? AnswerIn(Row kept, bool hasEqualValues, UnitOfWork work)
    {
        var content = kept.Json[sizeof(uint)..];
        var end = Array.IndexOf(content, (byte)0);
        var note = end < 0 ? null : AnswerNote.Read(content.AsMemory(end + 1)) with { Stamp = kept.Stamp };
        var stored = end < 0 ? content : content[..end];
        var checksum = BinaryPrimitives.ReadUInt32LittleEndian(kept.Json);
        if (!hasEqualValues && checksum != _checksum)
        {
            RequireOtherVersion(note, checksum);
        }
        if (KeptRefusal.Read(stored, Key.Key, _json) is { } refusal)
        {
            throw refusal;
        }
        var what = $"the answer to the request id {Key.Key}";
        var (answer, enums) = new KeptAnswers(work, _types.Answer).Read(stored, note, what);
        // The checksum also covers the enums of the command.
        return kept.Upgrades == 0 || enums is null || kept.Upgrades == ChecksumWith(enums)
            ? answer
            : throw new StateFormatException(
                $"{_types.Answer.Name} cannot be read from {what}: an enum in it or in {Name} has changed."
                + KeptAnswers.Remedy);
    }

    private void RequireOtherVersion(AnswerNote? kept, uint keptChecksum)
    {
        if (kept?.Objects is null)
        {
            // Up to format 7, a note lacks the keys of dictionaries, so a further key would look like a new property.
            var command = _json.Read(_bytes, _types.Command)!;
            if (_json.Commands.InFormat7(command) is not { } spelled || ChecksumOf(spelled) != keptChecksum)
            {
                throw new RequestIdReusedException(Key.Key, Doubt);
            }
            return;
        }
        var asSpelled = NoteOf(_spelled);
        asSpelled.AddOmittedValues(_bytes);
        AnswerNote[] own = [CanonicalNote(), asSpelled];
        if (!Array.Exists(own, note => kept.IsOtherVersionOf(note, _types.All)))
        {
            throw new RequestIdReusedException(Key.Key, kept.Shape == own[0].Shape ? "" : Doubt);
        }
    }

    private uint ChecksumOf(byte[] command) => Crc32C.Of(command, Crc32C.Of(Encoding.UTF8.GetBytes(Name)));

    private uint ChecksumWith(List<StoredEnum> answer) =>
        StoredEnum.ChecksumOf(answer.Concat(_json.Stored.EnumsOf(_spelled, _types.Command)));
}
