using Synod.Contracts;
using Synod.Engine.Discovery;

namespace Synod.Engine.Tests.Membership;

public sealed class ClusterSearchTests
{
    [Theory]
    [InlineData(new[] { 3, 3, 3, 3 }, 3)]
    [InlineData(new[] { 3, 3 }, 0)]
    [InlineData(new[] { 0, 3, 3, 3 }, 0)]
    [InlineData(new[] { 3, 3, 3, 0 }, 0)]
    public void Empty_instances_found_only_if_they_are_enough_and_none_expects_a_cluster(int[] settings, int founders)
    {
        var all = settings.Select((needed, i) => new ClusterSearch(
            new Instance(new DataIdentity((uint)i + 1), "name", $"{i}"), needed, TimeSpan.FromSeconds(20))).ToList();
        List<SearchStep> steps = [];
        for (var round = 0; round < 3; round++)
        {
            var answers = all.ToDictionary(
                each => each.Greeting.From.PeerUrl, each => Greeting.Read(each.Greeting.ToBytes())!);
            steps = all.ConvertAll(each => each.Take(default, [.. answers.Keys], answers, _ => ""));
        }
        Assert.Equal(founders, steps.OfType<StartAsFounder>().Count());
    }
}
