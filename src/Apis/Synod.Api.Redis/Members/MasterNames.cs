using System.Text;

namespace Synod.Api.Redis.Members;

/// <summary>
/// The names under which clients have asked for the master. A client ignores an event with another name. It may ask one
/// member and listen to another, so the members share the names.
/// </summary>
internal sealed class MasterNames
{
    /// <summary>The name in the list of masters. It is that of Redis's example.</summary>
    public const string Listed = "mymaster";

    private const int NamesMax = 64;

    /// <summary>A name has one entry for each user that has asked for it.</summary>
    private const int EntriesMax = 1024;

    private const int NameBytesMax = 256;

    /// <summary>Longer names of users are cut, so that all entries fit into one message.</summary>
    private const int UserCharactersMax = 128;

    private readonly Lock _gate = new();
    private readonly List<Entry> _entries = [];
    private readonly MemberMessages _members;

    public MasterNames(MemberMessages members)
    {
        _members = members;
        members.Handle(MemberMessage.KeepMasterNames, fields =>
        {
            for (var i = 0; i + 1 < fields.Count; i += 2)
            {
                var (user, name) = (fields[i], fields[i + 1]);
                AddHere(new Entry(Encoding.UTF8.GetString(user.Span), Encoding.Latin1.GetString(name.Span)));
            }
            return default;
        });
        members.HaveChanged += _ => Share(Entries); // A member that has restarted has no names.
    }

    /// <summary>Each character is one byte.</summary>
    public string[] Asked => [.. Entries.Select(static entry => entry.Name).Distinct()];

    private Entry[] Entries
    {
        get
        {
            lock (_gate)
            {
                return [.. _entries];
            }
        }
    }

    /// <summary>A name with a space is ignored, because events are split there.</summary>
    public void Add(string user, ReadOnlySpan<byte> name)
    {
        if (name.Length > NameBytesMax || name.Contains((byte)' '))
        {
            return;
        }
        var entry = new Entry(user[..Math.Min(user.Length, UserCharactersMax)], Encoding.Latin1.GetString(name));
        if (AddHere(entry))
        {
            Share([entry]);
        }
    }

    /// <summary>Returns whether the entry is new.</summary>
    private bool AddHere(Entry entry)
    {
        lock (_gate)
        {
            var isNew = !_entries.Remove(entry);
            _entries.Add(entry);
            while (isNew && (_entries.Count > EntriesMax || Asked.Length > NamesMax))
            {
                // The user with the most names loses its oldest. Otherwise any user could end the events of the others.
                _entries.Remove(_entries.GroupBy(static each => each.User).MaxBy(Enumerable.Count)!.First());
            }
            return isNew;
        }
    }

    /// <summary>A member that misses the message gets the names at the next change of the members.</summary>
    private void Share(Entry[] entries)
    {
        if (entries.Length > 0)
        {
            _ = _members.SendAsync(MemberMessage.KeepMasterNames, [.. entries.SelectMany(static entry =>
                new[] { Encoding.UTF8.GetBytes(entry.User), Encoding.Latin1.GetBytes(entry.Name) })]);
        }
    }

    private readonly record struct Entry(string User, string Name);
}
