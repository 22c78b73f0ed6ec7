using System.Diagnostics.CodeAnalysis;
using System.Runtime.CompilerServices;
using System.Text;
using System.Text.Json;
using System.Text.Json.Nodes;
using Synod.Contracts;
using Synod.Contracts.Messages;
using Synod.Contracts.Typed;
using Synod.Paxos;
using Synod.TypedState.Contract;
using Synod.TypedState.Json;
using Synod.TypedState.Versions;

namespace Synod.TypedState.Commands;

/// <summary>What another version of the application needs to recognize a command, and to read its answer.</summary>
/// <param name="Command">The class of the command, with its assembly.</param>
/// <param name="Shape">The checksum of its shape.</param>
/// <param name="Values">Checksums of the paths and values in it. The values themselves could be secret.</param>
/// <param name="AnswerPaths">Checksums of the paths in the shape of the answer.</param>
/// <param name="Versions">The formats in the answer. A note from before the contract omits those at 0.</param>
internal sealed record AnswerNote(
    string Command, uint Shape, List<(uint Path, uint Value)> Values, uint[] AnswerPaths,
    List<(string Format, uint Version)> Versions)
{
    /// <summary>Further values of a command count as one, and further paths of an answer are left out.</summary>
    private const int ItemsMax = 32;

    /// <summary>The path of the one value that stands for those further values.</summary>
    private const uint PathOfRest = 0;

    private static readonly ConditionalWeakTable<Type, string> s_names = [];
    private static readonly ConditionalWeakTable<ValueShape[], Paths> s_paths = [];

    /// <summary>Checksums of the paths that a state without the contract has calculated. Format 6 lacks them.</summary>
    public uint[]? CalculatedPaths { get; private set; }

    /// <summary>Checksums of the command's dictionaries and optional objects. Format 7 lacks them.</summary>
    public (uint Path, uint Value)[]? Objects { get; private set; }

    /// <summary>
    /// The checksums of <see cref="AnswerEnums"/> and <see cref="AnswerUnits"/>. Format 7 lacks them.
    /// </summary>
    public List<(uint Value, uint Name)> Meanings { get; } = [];

    /// <summary>The revision that has kept the answer. Its row has it, so it is not stored here.</summary>
    public ulong Stamp { get; init; }

    public bool AreDescribed => CalculatedPaths is not null;

    private string ClassName => Command.Split(',', '[')[0].Split('.', '+')[^1];

    public static AnswerNote Of(Type command, byte[] bytes, Type answer, StateJson json)
    {
        var paths = s_paths.GetValue(json.PlainTypeOf(answer).Values, static shape => new(shape));
        var name = s_names.GetValue(command, static type => $"{type.FullName}, {type.Assembly.GetName().Name}");
        return new(name, json.PlainTypeOf(command).Checksum, ValuesIn(bytes), paths.First, [])
        {
            CalculatedPaths = [],
            Objects = [.. ObjectsIn(bytes, command, json)],
        };
    }

    public static AnswerNote Read(ReadOnlyMemory<byte> bytes)
    {
        var reader = new ByteReader(bytes);
        var note = new AnswerNote(
            Encoding.UTF8.GetString(reader.Bytes().Span), reader.U32(), [], new uint[reader.U8()], []);
        for (var i = 0; i < note.AnswerPaths.Length; i++)
        {
            note.AnswerPaths[i] = reader.U32();
        }
        for (var count = reader.U8(); count > 0; count--)
        {
            note.Values.Add((reader.U32(), reader.U32()));
        }
        for (var count = reader.U8(); count > 0; count--)
        {
            note.Versions.Add((Encoding.UTF8.GetString(reader.Bytes().Span), reader.U32()));
        }
        note.CalculatedPaths = reader.IsAtEnd ? null : new uint[reader.U32()];
        for (var i = 0; i < note.CalculatedPaths?.Length; i++)
        {
            note.CalculatedPaths[i] = reader.U32();
        }
        note.Objects = reader.IsAtEnd ? null : new (uint, uint)[reader.U8()];
        for (var i = 0; i < note.Objects?.Length; i++)
        {
            note.Objects[i].Path = reader.U32();
            note.Objects[i].Value = reader.U32();
        }
        while (reader is { IsAtEnd: false, IsBad: false })
        {
            var value = reader.U32();
            var name = reader.U32();
            note.Meanings.Add((value, name));
        }
        return note;
    }

    public byte[] ToBytes()
    {
        var into = new ByteWriter(160);
        into.Bytes(Encoding.UTF8.GetBytes(Command));
        into.U32(Shape);
        into.U8((byte)AnswerPaths.Length);
        Array.ForEach(AnswerPaths, into.U32);
        into.U8((byte)Values.Count);
        foreach (var (path, value) in Values)
        {
            into.U32(path);
            into.U32(value);
        }
        into.U8(checked((byte)Versions.Count));
        foreach (var (format, version) in Versions)
        {
            into.Bytes(Encoding.UTF8.GetBytes(format));
            into.U32(version);
        }
        if (CalculatedPaths is { } calculated)
        {
            into.U32((uint)calculated.Length);
            Array.ForEach(calculated, into.U32);
        }
        if (Objects is { } objects)
        {
            into.U8((byte)objects.Length);
            foreach (var (path, value) in objects)
            {
                into.U32(path);
                into.U32(value);
            }
        }
        foreach (var (value, name) in Meanings)
        {
            into.U32(value);
            into.U32(name);
        }
        return into.Span.ToArray();
    }

    /// <summary>Adds the values that the JSON context omits. Otherwise its class would seem to lack them.</summary>
    /// <param name="whole">The JSON of the command without omissions.</param>
    public void AddOmittedValues(byte[] whole)
    {
        uint[] known = [PathOfRest, .. Values.Select(static each => each.Path)];
        Values.AddRange(ValuesIn(whole).ExceptBy(known, static each => each.Path));
    }

    public bool Has(string path) => AnswerPaths.Contains(ChecksumOf(path));

    public bool Names(RowFormat format) => Versions.Exists(kept => kept.Format == format.Name);

    public uint VersionOf(RowFormat format) => Versions.Find(kept => kept.Format == format.Name).Version;

    public bool Store(string path) => CalculatedPaths?.Contains(ChecksumOf(path)) == false;

    /// <summary>
    /// Whether a command is this one after a change of its class. The two agree in the properties that both have, and
    /// the others are added, renamed or converted. A class with another name counts only if this program lacks the
    /// stored one, and its values are the same. Both notes must have <see cref="Objects"/>.
    /// </summary>
    /// <param name="now">The note of the repeated command.</param>
    /// <param name="commands">The interface of the commands of the state.</param>
    public bool IsOtherVersionOf(AnswerNote now, Type commands)
    {
        // Where trimming hides the own class from the search, it could also hide the stored one.
        if (Command == now.Command ? Shape == now.Shape : IsCommand(Command) || !IsCommand(now.Command))
        {
            return false;
        }
        if (Objects!.Any(kept => now.Objects!.Any(each => each.Path == kept.Path && each != kept)))
        {
            return false;
        }
        var (own, others) = (Values.Except(now.Values).ToList(), now.Values.Except(Values).ToList());
        if (ClassName == now.ClassName)
        {
            return !own.Exists(each => others.Exists(other => other.Path == each.Path));
        }
        var (fewer, more) = own.Count < others.Count ? (own, others) : (others, own);
        var rest = more.ConvertAll(static each => each.Value);
        return fewer.TrueForAll(each => !more.Exists(other => other.Path == each.Path) && rest.Remove(each.Value));

        [UnconditionalSuppressMessage("Trimming", "IL2057", Justification = "The JSON context keeps each command.")]
        bool IsCommand(string name) => Type.GetType(name, throwOnError: false)?.IsAssignableTo(commands) == true;
    }

    private static uint ChecksumOf(string path) => Crc32C.Of(Encoding.UTF8.GetBytes(path));

    /// <summary>
    /// The keys of a dictionary and the presence of an object are values too. Otherwise a difference in them would look
    /// like an added, renamed or converted property.
    /// </summary>
    private static IEnumerable<(uint Path, uint Value)> ObjectsIn(byte[] bytes, Type command, StateJson json)
    {
        JsonNode? root = null;
        var paths = s_paths.GetValue(json.PlainTypeOf(command).Values, static shape => new(shape));
        foreach (var place in paths.Objects)
        {
            root ??= RowText.Parse(bytes)!;
            var objects = RowPath.Find(root, place.Path).OfType<JsonObject>().ToList();
            var keys = (place.Kind == ValueShape.Map ? objects : [])
                .SelectMany(static entries => entries.Select(static entry => entry.Key).Order(StringComparer.Ordinal));
            var text = Encoding.UTF8.GetBytes(string.Join('\0', keys));
            yield return (ChecksumOf(place.Path + place.Kind), Crc32C.Of(text, (uint)objects.Count));
        }
    }

    /// <summary>The length of a list is a value too. Otherwise a further item would look like a new property.</summary>
    private static List<(uint Path, uint Value)> ValuesIn(byte[] json)
    {
        List<(uint Path, uint Value)> values = [];
        var reader = new Utf8JsonReader(json, new JsonReaderOptions { MaxDepth = int.MaxValue });
        reader.Read();
        Add(ref reader, 0);
        return values;

        void Add(ref Utf8JsonReader reader, uint path)
        {
            var (kind, count) = (reader.TokenType, 0u);
            while (kind is JsonTokenType.StartObject or JsonTokenType.StartArray && reader.Read()
                && reader.TokenType is not (JsonTokenType.EndObject or JsonTokenType.EndArray))
            {
                var inner = kind == JsonTokenType.StartArray ? Crc32C.Of("["u8, path + ++count)
                    : Crc32C.Of(reader.ValueSpan, path + 1);
                _ = kind == JsonTokenType.StartObject && reader.Read();
                Add(ref reader, inner);
            }
            if (kind != JsonTokenType.StartObject)
            {
                var value = kind == JsonTokenType.StartArray ? count : Crc32C.Of(reader.ValueSpan, (uint)kind);
                if (values.Count < ItemsMax)
                {
                    values.Add((path, value));
                }
                else
                {
                    var sum = SplitMix64.Mix(((ulong)values[^1].Value << 32) | value);
                    values[^1] = (PathOfRest, unchecked((uint)sum));
                }
            }
        }
    }

    /// <summary>What each note needs of the shape of its answer or its command.</summary>
    private sealed class Paths(ValueShape[] shape)
    {
        public uint[] First { get; } = [.. shape.Skip(1).Take(ItemsMax).Select(static each => ChecksumOf(each.Path))];

        public ValueShape[] Objects { get; } = [.. shape.Skip(1).Where(IsOptionalObjectOrMap).Take(ItemsMax)];

        private static bool IsOptionalObjectOrMap(ValueShape each) =>
            each is { Kind: ValueShape.Map } or { Kind: ValueShape.Object, IsNeverNull: false };
    }
}
