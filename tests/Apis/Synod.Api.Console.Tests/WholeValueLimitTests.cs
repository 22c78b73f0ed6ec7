using Microsoft.AspNetCore.Http;
using Synod.Api.Console.Data;

namespace Synod.Api.Console.Tests;

public sealed class WholeValueLimitTests
{
    private readonly WholeValueLimit _limit = new();

    [Fact]
    public async Task Clients_that_do_not_read_hold_few_values_and_delay_no_list()
    {
        var reading = new TaskCompletionSource();
        var held = Enumerable.Range(0, WholeValueLimit.AnswersMax)
            .Select(_ => StatusAsync("?key=YQ==", reading.Task)).ToList();

        Assert.Equal(503, await StatusAsync("?group=objects-1&oid=0", Task.CompletedTask));
        Assert.Equal(200, await StatusAsync("?prefix=", Task.CompletedTask));

        reading.SetResult();
        Assert.All(await Task.WhenAll(held), static status => Assert.Equal(200, status));
        Assert.Equal(200, await StatusAsync("?key=YQ==", Task.CompletedTask));
    }

    private async Task<int> StatusAsync(string query, Task sending)
    {
        var http = new DefaultHttpContext { Request = { QueryString = new QueryString(query) } };
        await _limit.ServeAsync(http, () => sending);
        return http.Response.StatusCode;
    }
}
