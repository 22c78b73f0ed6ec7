using Orleans;
using Orleans.Runtime;
using Orleans.Serialization.Serializers;
using Orleans.Storage;

namespace Synod.Orleans;

/// <summary>Keeps each state of a grain in the key <c>TYPE/KEY/STATE</c> below a root.</summary>
internal sealed class GrainStorage(
    RecordStore records, string root, IGrainStorageSerializer serializer, IActivatorProvider activators) : IGrainStorage
{
    public async Task ReadStateAsync<T>(
        string stateName, GrainId grainId, IGrainState<T> grainState, CancellationToken cancellationToken)
    {
        // This class continues on the scheduler of the grain, because a reentrant grain may be using its state.
        if (await records.ReadAsync(KeyOf(stateName, grainId), cancellationToken).ConfigureAwait(true) is { } record)
        {
            grainState.State = serializer.Deserialize<T>(record.Content) ?? activators.GetActivator<T>().Create();
            grainState.ETag = record.ETag;
            grainState.RecordExists = true;
        }
        else
        {
            Reset(grainState);
        }
    }

    public async Task WriteStateAsync<T>(
        string stateName, GrainId grainId, IGrainState<T> grainState, CancellationToken cancellationToken)
    {
        var key = KeyOf(stateName, grainId);
        var content = serializer.Serialize(grainState.State).ToMemory();
        var etag = await records.WriteAsync(key, grainState.ETag, content, cancellationToken).ConfigureAwait(true);
        grainState.ETag = etag ?? throw Conflict(key, grainState.ETag);
        grainState.RecordExists = true;
    }

    public async Task ClearStateAsync<T>(
        string stateName, GrainId grainId, IGrainState<T> grainState, CancellationToken cancellationToken)
    {
        var key = KeyOf(stateName, grainId);
        if (!await records.DeleteAsync(key, grainState.ETag, cancellationToken).ConfigureAwait(true))
        {
            throw Conflict(key, grainState.ETag);
        }
        Reset(grainState);
    }

    public Task ReadStateAsync<T>(string stateName, GrainId grainId, IGrainState<T> grainState) =>
        ReadStateAsync(stateName, grainId, grainState, CancellationToken.None);

    public Task WriteStateAsync<T>(string stateName, GrainId grainId, IGrainState<T> grainState) =>
        WriteStateAsync(stateName, grainId, grainState, CancellationToken.None);

    public Task ClearStateAsync<T>(string stateName, GrainId grainId, IGrainState<T> grainState) =>
        ClearStateAsync(stateName, grainId, grainState, CancellationToken.None);

    /// <summary>Orleans ends an activation that throws this, so the next call reads the present state.</summary>
    private static InconsistentStateException Conflict(string key, string? etag) =>
        new($"The state {key} has changed since this activation read it.", storedEtag: null, currentEtag: etag);

    private string KeyOf(string stateName, GrainId grainId) => $"{root}{KeyText.Of(grainId)}/{KeyText.Of(stateName)}";

    private void Reset<T>(IGrainState<T> grainState)
    {
        grainState.State = activators.GetActivator<T>().Create();
        grainState.ETag = null;
        grainState.RecordExists = false;
    }
}
