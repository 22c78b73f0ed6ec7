using System.Globalization;
using Synod.Api.Redis.Import.Values;
using Synod.Api.Redis.Keys;
using Synod.Registers;

namespace Synod.Api.Redis.Import;

/// <summary>A key of a <see cref="RedisDump"/>.</summary>
/// <param name="Database">Its database.</param>
/// <param name="Key">Its name.</param>
/// <param name="Value">Its content, which fits a register.</param>
internal sealed record DumpedKey(int Database, byte[] Key, DumpedValue Value);

/// <summary>The data files of Redis up to version 8 or of Valkey. All their keys are read into memory.</summary>
internal sealed class RedisDump
{
    private const int ShownKeyMax = 100;

    private static readonly int KeyBytesMax = new RegisterOptions().KeyBytesMax;

    private readonly DumpedKeys _keys = new();
    private readonly List<string> _warnings = [];

    private RedisDump()
    {
    }

    /// <summary>One line for each end of a file that was ignored, as Redis ignores it.</summary>
    public IReadOnlyList<string> Warnings => _warnings;

    /// <summary>
    /// Whether a path is an RDB file, an append-only file with <c>.aof</c> in its name, or the manifest or directory
    /// of such files.
    /// </summary>
    public static bool IsDump(string path)
    {
        if (AofManifest.IsAt(path))
        {
            return true;
        }
        // A pipe has no length. It must not be opened twice.
        var info = new FileInfo(path);
        var target = info.LinkTarget is null ? info : info.ResolveLinkTarget(returnFinalTarget: true);
        var isNamedAof = IsNamedAof(path);
        if (target is not FileInfo { Exists: true, Length: > 0 })
        {
            return isNamedAof && target is FileInfo { Exists: true };
        }
        using var file = File.OpenRead(path);
        return file.CanSeek && (RdbReader.BeginsAt(file) || (isNamedAof && BeginsAsAof(file)));
    }

    /// <summary>Reads a path for which <see cref="IsDump"/> is true.</summary>
    /// <exception cref="InvalidDataException">The message names the file and the cause.</exception>
    /// <exception cref="IOException">A file cannot be read.</exception>
    public static RedisDump Read(string path)
    {
        var dump = new RedisDump();
        var hasManifest = AofManifest.IsAt(path);
        if (!hasManifest)
        {
            AofManifest.RefusePart(path);
        }
        var parts = hasManifest ? AofManifest.PartsOf(path) : [path];
        foreach (var part in parts)
        {
            using var file = File.OpenRead(part);
            try
            {
                dump.ReadPart(file, hasManifest || IsNamedAof(part), isLast: part == parts[^1]);
            }
            catch (InvalidDataException malformed)
            {
                throw new InvalidDataException($"{Path.GetFileName(part)}: {malformed.Message}", malformed);
            }
        }
        return dump;
    }

    /// <summary>One line for each key or other content that registers cannot hold.</summary>
    /// <param name="now">Keys that have expired at this time are left out.</param>
    public IEnumerable<string> Omissions(DateTimeOffset now) => _keys.Omissions.Concat(
        from pair in Alive(now)
        let problem = ProblemOf(pair.Name, pair.Value)
        where problem is not null
        select string.Create(
            CultureInfo.InvariantCulture, $"database {pair.Name.Database}, key \"{Show(pair.Name.Key)}\": {problem}"));

    /// <summary>The keys that registers can hold.</summary>
    /// <param name="now">Keys that have expired at this time are left out.</param>
    public IEnumerable<DumpedKey> Keys(DateTimeOffset now) =>
        from pair in Alive(now)
        where ProblemOf(pair.Name, pair.Value) is null
        select new DumpedKey((int)pair.Name.Database, pair.Name.Bytes, pair.Value);

    private static bool IsNamedAof(string path) =>
        Path.GetFileName(path).Contains(".aof", StringComparison.OrdinalIgnoreCase);

    /// <summary>Typed commands and exports, which begin with ECHO, can have the same extension.</summary>
    private static bool BeginsAsAof(Stream file)
    {
        var start = new byte[16];
        file.Seek(-file.ReadAtLeast(start, start.Length, throwOnEndOfStream: false), SeekOrigin.Current);
        return start.AsSpan().StartsWith("#TS:"u8)
            || (start[0] == '*' && !start.AsSpan().StartsWith("*2\r\n$4\r\nECHO"u8));
    }

    private static string Show(string key) => string.Concat(key.Take(ShownKeyMax).Select(
        static next => next is >= ' ' and <= '~' and not ('"' or '\\') ? $"{next}" : $"\\x{(int)next:x2}"));

    private static string? ProblemOf(DumpedName name, DumpedValue value) => RegisterForm.ProblemOf(value) ?? (
        name.Database is < 0 or >= Databases.Count ? $"Synod has the databases 0 to {Databases.Count - 1}"
        : Databases.RegisterOf((int)name.Database, name.Bytes).Length > KeyBytesMax ? "a name of more than 16 KiB"
        : null);

    private void ReadPart(FileStream file, bool isAof, bool isLast)
    {
        var name = Path.GetFileName(file.Name);
        if (RdbReader.BeginsAt(file))
        {
            var snapshot = new RdbReader(file, _keys);
            snapshot.Read();
            if (!isAof && !snapshot.IsPreamble && !BeginsAsAof(file) && file.Position < file.Length)
            {
                _warnings.Add(RdbReader.BeginsAt(file)
                    ? throw new InvalidDataException("the file has several snapshots; import them one by one")
                    : $"{name} has {file.Length - file.Position} bytes after its snapshot, which are ignored");
                return;
            }
        }
        if (AofReader.Read(file, _keys) is > 0 and var ignored)
        {
            _warnings.Add(isLast
                ? $"{name} ends inside a command or transaction, so its last {ignored} bytes are ignored. A crash of "
                    + "Redis leaves such a file; otherwise the copy is incomplete"
                : throw new InvalidDataException(
                    "the file ends inside a command or transaction, although another file follows; copy it again"));
        }
    }

    private IEnumerable<(DumpedName Name, DumpedValue Value)> Alive(DateTimeOffset now) =>
        _keys.All.Where(pair => pair.Value.Expires is not { } expires || expires > now.ToUnixTimeMilliseconds());
}
