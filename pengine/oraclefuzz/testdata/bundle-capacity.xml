<cib admin_epoch="0" epoch="10" num_updates="1" validate-with="pacemaker-3.9" crm_feature_set="3.16.1" have-quorum="1" dc-uuid="1">
  <configuration>
    <crm_config>
      <cluster_property_set id="cib-bootstrap-options">
        <nvpair id="cib-bootstrap-options-placement-strategy" name="placement-strategy" value="utilization"/>
      </cluster_property_set>
    </crm_config>
    <nodes>
      <node id="1" uname="node1"/>
      <node id="2" uname="node2">
        <utilization id="nodes-2-util">
          <nvpair id="nodes-2-util-cpu" name="cpu" value="1"/>
        </utilization>
      </node>
      <node id="4" uname="node4">
        <utilization id="nodes-4-util">
          <nvpair id="nodes-4-util-cpu" name="cpu" value="8"/>
        </utilization>
      </node>
    </nodes>
    <resources>
      <primitive id="rsc1" class="stonith" type="fence_dummy"/>
      <bundle id="bundle3">
        <podman image="registry/bundle3:latest"/>
        <network control-port="9999"/>
        <primitive id="rsc4" class="ocf" provider="pacemaker" type="Dummy">
          <utilization id="rsc4-util">
            <nvpair id="rsc4-util-cpu" name="cpu" value="1"/>
          </utilization>
        </primitive>
      </bundle>
      <primitive id="rsc5" class="ocf" provider="pacemaker" type="Dummy"/>
    </resources>
    <constraints>
      <rsc_colocation id="col6" rsc="rsc5" with-rsc="bundle3" score="INFINITY"/>
    </constraints>
  </configuration>
  <status>
    <node_state id="1" uname="node1" in_ccm="true" crmd="online" join="member" expected="member">
      <lrm id="1">
        <lrm_resources/>
      </lrm>
    </node_state>
    <node_state id="2" uname="node2" in_ccm="true" crmd="online" join="member" expected="member">
      <lrm id="2">
        <lrm_resources/>
      </lrm>
    </node_state>
    <node_state id="4" uname="node4" in_ccm="true" crmd="online" join="member" expected="member">
      <lrm id="4">
        <lrm_resources/>
      </lrm>
    </node_state>
  </status>
</cib>
