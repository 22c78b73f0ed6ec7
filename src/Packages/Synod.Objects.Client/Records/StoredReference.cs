using System.Text.Json;
using System.Text.Json.Serialization;
using Synod.Objects.Client.Sessions;

namespace Synod.Objects.Client.Records;

/// <summary>A value of a property that stands for an object with a record of its own.</summary>
internal interface IStoredReference<TSelf>
{
    /// <summary>The object.</summary>
    Tracked Target { get; }

    /// <summary>Creates the value for an object.</summary>
    static abstract TSelf To(Tracked target);
}

/// <summary>Stores values of a class as references.</summary>
[AttributeUsage(AttributeTargets.Class)]
internal sealed class StoredReferenceAttribute : JsonConverterAttribute
{
    /// <inheritdoc/>
    public override JsonConverter CreateConverter(Type typeToConvert) =>
        (JsonConverter)Activator.CreateInstance(typeof(StoredReferenceConverter<>).MakeGenericType(typeToConvert))!;
}

/// <summary>Writes a reference as its place in the list of references, which is beside the text.</summary>
internal sealed class StoredReferenceConverter<T> : JsonConverter<T>
    where T : class, IStoredReference<T>
{
    /// <inheritdoc/>
    public override T Read(ref Utf8JsonReader reader, Type typeToConvert, JsonSerializerOptions options) =>
        T.To(ReferenceList.Current[reader.GetInt32()]);

    /// <inheritdoc/>
    public override void Write(Utf8JsonWriter writer, T value, JsonSerializerOptions options) =>
        writer.WriteNumberValue(ReferenceList.Current.Add(value.Target));
}

/// <summary>The references of the record that a thread reads or writes.</summary>
/// <param name="known">The references of a record that is read.</param>
/// <param name="adopt">Takes the objects of a record that is written into the transaction.</param>
internal sealed class ReferenceList(IEnumerable<Tracked> known, Func<Tracked, Tracked> adopt)
{
    [ThreadStatic]
    private static ReferenceList? t_current;

    private readonly List<Tracked> _references = [.. known];
    private bool[]? _isRead;
    private Queue<int>? _free;
    private HashSet<UnknownProperties>? _unknown;

    public static ReferenceList Current => t_current ?? throw new NotSupportedException(
        "References to stored objects cannot be serialized. Copy what you need into another class.");

    public IReadOnlyList<Tracked> All => _references;

    public EnumNames Enums { get; } = new();

    /// <summary>False if a record is read with this list.</summary>
    public bool IsWritten { get; set; }

    /// <summary>Whether the values in collections are compared with their types while they are read.</summary>
    public bool ChecksTypes { get; init; }

    /// <summary>If set, a reference is written as its number here, so that records can be compared.</summary>
    public Dictionary<Tracked, int>? SharedNumbers { get; init; }

    /// <summary>Whether the class writes other JSON than the record that was read with this list.</summary>
    public bool HasOtherForm { get; set; }

    /// <summary>The unknown properties that were read or written with this list.</summary>
    public IEnumerable<UnknownProperties> Unknown => _unknown ?? Enumerable.Empty<UnknownProperties>();

    /// <summary>The places that no known property has read. Unknown properties can refer to them.</summary>
    public IEnumerable<int> Unread => Enumerable.Range(0, _references.Count).Where(place => _isRead?[place] != true);

    public Tracked this[int place]
    {
        get
        {
            var target = _references[place];
            (_isRead ??= new bool[_references.Count])[place] = true;
            return target;
        }
    }

    public void Note(UnknownProperties unknown) => (_unknown ??= []).Add(unknown);

    /// <summary>
    /// Returns a list for writing in which the unread references keep their places. A free place repeats one of them,
    /// so that it keeps no other object alive.
    /// </summary>
    public ReferenceList AroundUnread(Func<Tracked, Tracked> adoptWritten)
    {
        var unread = Unread.ToHashSet();
        var last = unread.Max();
        var places = Enumerable.Range(0, last + 1);
        return new(places.Select(place => _references[unread.Contains(place) ? place : last]), adoptWritten)
        {
            _free = new(places.Except(unread)),
        };
    }

    public int Add(Tracked target)
    {
        if (SharedNumbers is { } numbers)
        {
            numbers.TryAdd(target, numbers.Count);
            return numbers[target];
        }
        if (_free is not null && _free.TryDequeue(out var place))
        {
            _references[place] = adopt(target);
            return place;
        }
        _references.Add(adopt(target));
        return _references.Count - 1;
    }

    /// <summary>Makes this the list of the thread while a function runs.</summary>
    public T Use<T>(Func<T> run)
    {
        var before = t_current;
        t_current = this;
        try
        {
            return run();
        }
        finally
        {
            t_current = before;
        }
    }
}
