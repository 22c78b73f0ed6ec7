using System.Text.Json;
using System.Text.Json.Serialization;
using Microsoft.Extensions.Configuration;
using Microsoft.Extensions.Logging;
using Synod.Client.Hosting;
using Synod.Primitives;

namespace Synod.Client.Configuration;

/// <summary>
/// The values of a <see cref="SynodConfigurationSource"/>. At the start they come from the copy on disk, because the
/// configuration exists before the client does. The <see cref="ConfigurationFollower"/> brings the present ones.
/// </summary>
internal sealed class SynodConfigurationProvider(string prefix, string copyPath) : ConfigurationProvider
{
    private bool _usesCopy = true;

    /// <summary>The prefix of the keys.</summary>
    public string Prefix => prefix;

    /// <summary>Whether there are values, present ones or those of the copy.</summary>
    public bool HasValues { get; private set; }

    public override void Load()
    {
        if (_usesCopy && !HasValues && File.Exists(copyPath))
        {
            try
            {
                var copy = (Dictionary<string, string?>?)JsonSerializer.Deserialize(
                    File.ReadAllBytes(copyPath), typeof(Dictionary<string, string?>), CopyJson.Default);
                Data = new Dictionary<string, string?>(copy ?? [], StringComparer.OrdinalIgnoreCase);
                HasValues = true;
            }
            catch (Exception e) when (e is JsonException or IOException or UnauthorizedAccessException)
            {
                // Without a readable copy the values come later, as at the first start.
            }
        }
    }

    /// <summary>Drops the values of the copy and leaves its file alone, because it is from another cluster.</summary>
    public void StopUsingCopy()
    {
        if (_usesCopy)
        {
            _usesCopy = false;
            HasValues = false;
            Data.Clear();
        }
    }

    /// <summary>Replaces all values. If the application refuses them, the last good ones return.</summary>
    public void Update(KeySnapshot snapshot, ILogger log)
    {
        var data = new Dictionary<string, string?>(StringComparer.OrdinalIgnoreCase);
        foreach (var entry in snapshot.Entries)
        {
            var name = entry.Key[prefix.Length..];
            data[name.Replace("/", ConfigurationPath.KeyDelimiter, StringComparison.Ordinal)] = entry.Value.ToString();
        }
        var good = Data;
        HasValues = true;
        if (Publish(data) is { } refusal)
        {
            log.ConfigurationRefused(prefix, Publish(good) ?? refusal);
            return;
        }
        try
        {
            if (_usesCopy)
            {
                Save(data);
            }
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException)
        {
            log.CopyNotWritten(copyPath, e.Message);
        }
    }

    /// <summary>
    /// Tells the application, which binds and validates its options now. Its exception must not escape: one wrong value
    /// would stop all instances at once.
    /// </summary>
    private AggregateException? Publish(IDictionary<string, string?> data)
    {
        Data = data;
        try
        {
            OnReload();
            return null;
        }
        catch (AggregateException e)
        {
            return e.Flatten();
        }
    }

    /// <summary>Replaces the copy. After a crash there is a complete old or new one.</summary>
    private void Save(Dictionary<string, string?> data)
    {
        Directory.CreateDirectory(Path.GetDirectoryName(copyPath)!);
        var temporary = $"{copyPath}.{Guid.NewGuid():N}"; // Instances can share their working directory.
        var options = new FileStreamOptions { Mode = FileMode.CreateNew, Access = FileAccess.Write };
        if (!OperatingSystem.IsWindows())
        {
            options.UnixCreateMode = UnixFileMode.UserRead | UnixFileMode.UserWrite; // The values may be secrets.
        }
        try
        {
            using (var file = new FileStream(temporary, options))
            {
                JsonSerializer.Serialize(file, data, typeof(Dictionary<string, string?>), CopyJson.Default);
                file.Flush(flushToDisk: true);
            }
            HeldFiles.Move(temporary, copyPath);
        }
        finally
        {
            File.Delete(temporary);
        }
    }
}

[JsonSerializable(typeof(Dictionary<string, string?>))]
internal sealed partial class CopyJson : JsonSerializerContext;
