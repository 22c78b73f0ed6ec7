using System.Text;
using Synod.Api.Redis.Import.Values;

namespace Synod.Api.Redis.Import;

/// <summary>A key of a dump. Each character of its text is one byte.</summary>
internal readonly record struct DumpedName(long Database, string Key)
{
    public byte[] Bytes => Encoding.Latin1.GetBytes(Key);
}

/// <summary>
/// The keys of a dump in memory. As in Redis, no key expires while the files are read. Otherwise a later PERSIST could
/// come too late.
/// </summary>
internal sealed class DumpedKeys
{
    /// <summary>The latest time of expiry that a register can hold.</summary>
    private const long ExpiresMax = long.MaxValue / TimeSpan.TicksPerMillisecond;

    private readonly SortedDictionary<long, Dictionary<string, DumpedValue>> _databases = [];

    /// <summary>All keys, database by database.</summary>
    public IEnumerable<(DumpedName Name, DumpedValue Value)> All => _databases.SelectMany(
        static database => database.Value,
        static (database, pair) => (new DumpedName(database.Key, pair.Key), pair.Value));

    /// <summary>What the dump has beside its keys.</summary>
    public SortedSet<string> Omissions { get; } = new(StringComparer.Ordinal);

    /// <summary>The value of a key, or null. Setting null or an empty value deletes the key.</summary>
    public DumpedValue? this[DumpedName name]
    {
        get => Database(name.Database).GetValueOrDefault(name.Key);
        set
        {
            if (value is { IsEmpty: false })
            {
                Database(name.Database)[name.Key] = value;
            }
            else
            {
                Database(name.Database).Remove(name.Key);
            }
        }
    }

    public void AddOmission(string what) => Omissions.Add(what);

    /// <summary>Marks a key as unknown, together with its time of expiry. An earlier problem stays.</summary>
    public void Refuse(DumpedName name, string problem) =>
        this[name] = new UnknownValue((this[name] as UnknownValue)?.Problem ?? problem);

    /// <summary>
    /// Runs a command on one key. Redis has recorded it as a success, so an error makes the key unknown.
    /// </summary>
    public void Run(DumpedName name, string command, params byte[][] arguments)
    {
        var value = this[name] ?? DumpedValue.EmptyFor(command);
        this[name] = value.TryApply(command, arguments) ? value : RegisterForm.Run(value, command, arguments);
    }

    /// <summary>Sets or removes the time of expiry of a key, if the key exists.</summary>
    public void Expire(DumpedName name, long? time) =>
        this[name]?.Expires = time is null ? null : Math.Clamp(time.Value, 1, ExpiresMax);

    public void Flush() => _databases.Clear();

    public void Flush(long database) => _databases.Remove(database);

    public void Swap(long first, long second) =>
        (_databases[first], _databases[second]) = (Database(second), Database(first));

    private Dictionary<string, DumpedValue> Database(long number) =>
        _databases.TryGetValue(number, out var keys) ? keys : _databases[number] = [];
}
