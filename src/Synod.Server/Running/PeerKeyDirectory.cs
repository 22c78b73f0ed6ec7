using Synod.Engine;
using Synod.Hosting;
using Synod.Paxos;
using Synod.Transport.ZeroMq;

namespace Synod.Server.Running;

/// <summary>
/// The CURVE keys of the members: <c>public.keys</c> has a line <c>NAME KEY</c> for each member, and <c>NAME.secret</c>
/// has the secret key of that member. A member needs the public keys and its own secret key.
/// </summary>
internal static class PeerKeyDirectory
{
    private const string PublicFile = "public.keys";
    private const string SecretEnding = ".secret";
    private const UnixFileMode OwnerOnly = UnixFileMode.UserRead | UnixFileMode.UserWrite;

    /// <summary>Creates the keys of members that have none yet.</summary>
    /// <param name="directory">The directory; it is created if it does not exist.</param>
    /// <param name="names">The names of the members.</param>
    /// <returns>The names of the members that have new keys.</returns>
    /// <exception cref="NodeStartException">The keys cannot be created; the message has the remedy.</exception>
    public static IReadOnlyList<string> Create(string directory, IEnumerable<string> names)
    {
        ArgumentNullException.ThrowIfNull(names);
        try
        {
            Directory.CreateDirectory(directory);
            var path = Path.Combine(directory, PublicFile);
            var known = File.Exists(path) ? ReadPublic(path) : [];
            List<string> created = [];
            foreach (var name in names.Where(name => !known.ContainsKey(name)))
            {
                var (publicKey, secretKey) = CurveKeys.Create();
                WriteSecret(Path.Combine(directory, name + SecretEnding), secretKey);
                File.AppendAllText(path, $"{name} {publicKey}\n");
                known.Add(name, publicKey);
                created.Add(name);
            }
            return created;
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException or ZeroMqException)
        {
            throw new NodeStartException($"cannot create keys in {directory}: {e.Message}", e);
        }
    }

    /// <summary>Reads the keys that a member needs.</summary>
    /// <exception cref="NodeStartException">A key is missing or unreadable; the message has the remedy.</exception>
    public static CurveKeys Read(string directory, string name, IReadOnlyList<InitialMember> members)
    {
        try
        {
            var known = ReadPublic(Path.Combine(directory, PublicFile));
            var missing = members.Select(member => member.Name).Where(member => !known.ContainsKey(member)).ToList();
            if (missing.Count > 0)
            {
                throw new NodeStartException(
                    $"{directory} has no public key of {string.Join(", ", missing)}; create it with synod keys "
                    + $"{string.Join(' ', missing)} and copy {PublicFile} to all members");
            }
            var secret = File.ReadAllText(Path.Combine(directory, name + SecretEnding)).Trim();
            return CurveKeys.IsKey(secret)
                ? new CurveKeys(secret, new SortedDictionary<NodeId, string>(
                    members.ToDictionary(member => member.Id, member => known[member.Name])))
                : throw new NodeStartException($"{name}{SecretEnding} in {directory} is not a key; copy it again");
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException)
        {
            throw new NodeStartException(
                $"cannot read the peer keys: {e.Message}; create them with synod keys, and copy {PublicFile} and "
                + $"{name}{SecretEnding} to this machine", e);
        }
    }

    /// <summary>The names of the members that have a public key; none if the file is missing.</summary>
    public static ICollection<string> NamesIn(string directory) =>
        Path.Combine(directory, PublicFile) is var path && File.Exists(path) ? ReadPublic(path).Keys : [];

    private static Dictionary<string, string> ReadPublic(string path)
    {
        Dictionary<string, string> keys = [];
        foreach (var line in File.ReadLines(path).Where(line => line.Trim().Length > 0))
        {
            var space = line.LastIndexOf(' ');
            if (space <= 0 || !CurveKeys.IsKey(line[(space + 1)..]) || !keys.TryAdd(line[..space], line[(space + 1)..]))
            {
                throw new NodeStartException($"{path} has a line that is not \"NAME KEY\", or a name twice: {line}");
            }
        }
        return keys;
    }

    private static void WriteSecret(string path, string secret)
    {
        var options = new FileStreamOptions { Mode = FileMode.CreateNew, Access = FileAccess.Write };
        if (!OperatingSystem.IsWindows())
        {
            options.UnixCreateMode = OwnerOnly;
        }
        using var writer = new StreamWriter(path, options);
        writer.WriteLine(secret);
    }
}
