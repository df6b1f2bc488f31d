// Calls a manager with a client from openapi-generator. Usage: API_CREDENTIAL=... go run . URL CA_FILE
package main

import (
	"context"
	"crypto/rand"
	"crypto/tls"
	"crypto/x509"
	"errors"
	"fmt"
	"log"
	"math"
	"net/http"
	"os"

	wgfabric "example/generated"
)

func main() {
	pem, err := os.ReadFile(os.Args[2])
	check(err)
	roots := x509.NewCertPool()
	roots.AppendCertsFromPEM(pem)
	https := &http.Client{Transport: &http.Transport{TLSClientConfig: &tls.Config{RootCAs: roots}}}
	config := wgfabric.NewConfiguration()
	config.Servers = wgfabric.ServerConfigurations{{URL: os.Args[1]}}
	config.HTTPClient = https
	client := wgfabric.NewAPIClient(config)
	ctx := context.WithValue(context.Background(), wgfabric.ContextAccessToken, os.Getenv("API_CREDENTIAL"))

	nodes, _, err := client.NodesAPI.ListNodes(ctx).Execute()
	check(err)
	for _, node := range nodes.Items {
		fmt.Printf("node %s has role %s\n", node.Name, node.Role)
	}
	pools, _, err := client.IPAMAPI.ListPools(ctx).Execute()
	check(err)
	for _, pool := range pools.Items {
		fmt.Printf("pool %s has about 2^%.0f addresses\n", pool.Pool, math.Log2(pool.Size))
	}

	request := wgfabric.CreateTokenRequest{Role: wgfabric.NODE_ROLE_PEER, TtlSeconds: new(int64(600))}
	create := client.TokensAPI.CreateToken(ctx).CreateTokenRequest(request).IdempotencyKey(rand.Text())
	token, _, err := create.Execute()
	check(err)
	fmt.Printf("token is %s for %.0f minutes\n", token.State, token.Expires.Sub(token.Created).Minutes())
	retry, _, err := create.Execute()
	check(err)
	fmt.Println("retry returned the same token:", retry.Id == token.Id)
	revoked, _, err := client.TokensAPI.RevokeToken(ctx, token.Id).Execute()
	check(err)
	fmt.Println("token is", revoked.State)

	policy := wgfabric.AccessPolicy{Rules: []wgfabric.AccessRule{{From: []string{"tag:web"}, To: []string{"tag:db"}}}}
	impact, _, err := client.PolicyAPI.TestPolicy(ctx).AccessPolicy(policy).Execute()
	check(err)
	fmt.Printf("policy has %d rule\n", impact.Rules)

	quarantine := wgfabric.QuarantineRequest{Reason: "lost laptop"}
	_, _, err = client.NodesAPI.QuarantineNode(ctx, "no-such-node").QuarantineRequest(quarantine).Execute()
	if rejected, ok := errors.AsType[*wgfabric.GenericOpenAPIError](err); ok {
		problem := rejected.Model().(wgfabric.Problem)
		fmt.Println("error", problem.Status, problem.Type)
	}
}

func check(err error) {
	if err != nil {
		log.Fatal(err)
	}
}
